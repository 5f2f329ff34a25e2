// The quick start, the client examples, and a local cluster's backups and recovery.
import assert from 'node:assert/strict';
import { copyFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePortRange } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { PASSWORD } from '../../support/manual.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import type { Running } from '../../support/shell.ts';
import { WAIT_MS, backupNameIn, type Reader, type Scenario } from '../reader.ts';

/** Makes the reader's directory a clone whose cluster has free ports. */
async function prepareClone(reader: Reader, members: number): Promise<void> {
  copyFileSync(join(repositoryDirectory, 'package.json'), reader.path('package.json'));
  symlinkSync(join(repositoryDirectory, 'node'), reader.path('node'));
  // Each member's ports are ten above those of the previous one.
  const clientPort = await freePortRange(10 * members);
  const local = { clientPort, peerPort: clientPort + 1 };
  writeFileSync(reader.path('cluster.yaml'), JSON.stringify({ name: 'shop', members, local }));
  reader.values[':2379'] = `:${clientPort}`;
  reader.defer(async () => void (await reader.type('binnacle stop || true')));
}

async function untilPrinted(running: Running, text: RegExp): Promise<void> {
  await eventually(`${text}`, () => running.hasExited || text.test(running.log), WAIT_MS);
  assert.match(running.log, text);
}

export const quickStart: Scenario = {
  title: 'the quick start, and connecting clients',
  programs: ['etcdctl'],
  blocks: {
    README: ['quick-start', 'quick-start/2'],
    clients: ['etcdctl', 'http-and-json', 'users-and-roles'],
  },
  async run(reader) {
    await prepareClone(reader, 3);
    await untilPrinted(reader.start('quick-start'), /the cluster is ready/);
    await untilPrinted(reader.start('quick-start/2'), /greeting\nhello\n[^]*http:\/\/127\.0\.0\.1/);
    assert.match(await reader.follow('etcdctl'), /greeting\nhello/);
    await untilPrinted(reader.start('http-and-json'), /"events".*aGVsbG8=/);
    await reader.follow('users-and-roles');
    const asAlice = (key: string) =>
      reader.type(`etcdctl --user alice:${PASSWORD} put ${key} value`);
    await asAlice('jobs/1');
    await assert.rejects(asAlice('other'), /permission denied/);
  },
};

export const localCluster: Scenario = {
  title: 'run a local cluster, and recover it from one disk',
  blocks: { 'local-cluster': ['run-a-local-cluster', 'connect', 'recover-from-quorum-loss'] },
  async run(reader) {
    await prepareClone(reader, 3);
    // The block has two alternatives, and the second starts when the first is stopped.
    const terminal = reader.start('run-a-local-cluster');
    for (const starts of [1, 2]) {
      await untilPrinted(terminal, new RegExp(`(the cluster is ready[^]*){${starts}}`));
      await reader.follow('connect');
      await reader.type('binnacle stop');
    }
    for (const name of ['m2', 'm3'])
      rmSync(reader.path(`.binnacle/members/${name}`), { recursive: true });
    await assert.rejects(reader.type('binnacle up --detach'), /binnacle recover .*m1/);
    await reader.follow('recover-from-quorum-loss');
    const hasVoters = async () =>
      (await reader.type('binnacle ctl member list')).match(/ started.*false/g)?.length === 3;
    await eventually('three voters', hasVoters, WAIT_MS);
    assert.equal(await reader.type('binnacle ctl get greeting'), 'greeting\nhello');
  },
};

export const backupNames: Scenario = {
  title: 'a backup belongs to its cluster in any shell',
  blocks: { 'backup-and-restore': ['back-up-a-cluster'] },
  async run(reader) {
    await prepareClone(reader, 1);
    await reader.type('binnacle up --detach');
    const backUp = async (before: string, flags = '') =>
      backupNameIn(
        await reader.type(
          `(${before}; binnacle ctl put key value; ${reader.take('back-up-a-cluster')} ${flags})`,
        ),
      );
    const plan = (flags = '--plan') => `binnacle restore --from backups --in-place ${flags}`;
    const withEnv = 'eval "$(binnacle env)"';
    // As version 0.5 named it in such a shell.
    const former = '--cluster-name=binnacle';
    await backUp(withEnv, former);
    await reader.type(`(${withEnv}; ${plan('--yes=shop')})`);
    await backUp('true');
    const newest = await backUp(`${withEnv}; mkdir other; cd other; ln -s ../backups`);
    const misnamed = await backUp('true', former);
    const printed = await reader.type(plan());
    assert.match(printed, new RegExp(`backup +${newest},`));
    assert.match(printed, new RegExp(`warning .*${misnamed}`));
  },
};
