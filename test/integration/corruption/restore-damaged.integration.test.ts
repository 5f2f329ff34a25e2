// Follows docs/tasks/disaster-recovery.md#repair-a-damaged-database on a single member with authentication.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { commandsOf, withValues } from '../../support/manual.ts';
import { replaceText } from '../../support/damage.ts';
import { runInShell, shellFor } from '../../support/shell.ts';
import { DamagedCluster, GOOD, TIMEOUT, damageStopped } from './damaged-cluster.ts';

const BLOCKS = [
  'restore-over-a-damaged-member',
  'salvage-damaged-databases',
  'salvage-damaged-databases/2',
];

test(
  'a damaged member serves watches, and is restored from a backup and from a salvage',
  TIMEOUT,
  async () => {
    const it = await DamagedCluster.start({ members: 1, flags: ['--bcrypt-cost=4'] });
    onTestFinished(() => it.stop());
    const { cluster } = it;
    const member = cluster.member(0);
    const login = (password: string) =>
      new Client({ endpoints: cluster.endpoints, user: 'root', password });
    // These users give the bucket pages of its own. The last one shares its page with root.
    for (let i = 10; i < 50; i++) await it.client.auth.addUser(`application-${i}`, 'secret');
    await it.client.auth.addUser('root', 'secret');
    await it.client.auth.grantRole('root', 'root');
    await it.client.auth.enable();
    using client = login('secret');
    const shell = shellFor(cluster, { ETCDCTL_USER: 'root:secret' });
    const run = async (command: string): Promise<string> => {
      const { stdout, stderr } = await runInShell(`${command} && echo succeeded`, shell);
      expect(stdout, stderr).toMatch(/^succeeded$/m);
      return stdout;
    };
    const [restore = '', salvage = '', save = ''] = BLOCKS.map((anchor) =>
      withValues(commandsOf(`disaster-recovery#${anchor}`), {
        '/var/lib/binnacle': member.dataDir,
        '--in-place': '--in-place --yes=binnacle',
      }).trim(),
    );

    // The hash that this compaction keeps differs from a fresh one, which must not fail the backup.
    await client.compact((await client.put('filler/19', 'new')).revision, { physical: true });
    await run('binnacle backup run backups');
    const { revision } = await client.put('account', 'later');
    await damageStopped(member, GOOD, 'DAMAGED');
    await it.untilMetric(member, 'database_damaged');
    for await (const { events } of client.watch('account', {
      startRevision: revision,
      prevKv: true,
    })) {
      expect(events.map(({ kv, prevKv }) => [kv.text(), prevKv])).toEqual([['later', undefined]]);
      break;
    }

    const { stderr } = await runInShell(restore.replace('--no-safety-backup', ''), shell);
    expect(stderr).toMatch(/nothing has changed.*add --no-safety-backup/);
    await run(restore);
    expect((await client.get('account'))?.text()).toBe(GOOD);
    await it.untilMetric(member, 'database_damaged', 0);

    await client.put('account', 'salvaged');
    await member.stop();
    replaceText(member.dataDir, 'application-49', 'DAMAGED-USER-X');
    expect(await run(salvage)).toContain('the user root was lost');
    replaceText(member.dataDir, 'DAMAGED-USER-X', 'application-49');
    member.start();
    const [name] = /\d{8}T\d{6}Z-\w+/.exec(await run(save)) ?? [];
    await cluster.untilHealthy();
    const post = async (path: string, body: object, authorization = '') => {
      const init = { method: 'POST', headers: { authorization }, body: JSON.stringify(body) };
      return (await fetch(`${member.clientUrl}/v3/${path}`, init)).json() as Promise<{
        token: string;
      }>;
    };
    const { token } = await post('auth/authenticate', { name: 'root', password: 'secret' });
    await post('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT' }, token);
    await expect(client.put('account', 'rejected')).rejects.toThrow('corrupt cluster');
    await run(`${restore} --name ${name} --restore-auth`);
    using root = login(readFileSync(join(cluster.directory, 'salvaged.db.root-password'), 'utf8'));
    expect((await eventually('a read', () => root.get('account')))?.text()).toBe('salvaged');
    await expect(it.valueAt(member)).rejects.toThrow('user name is empty');
  },
);
