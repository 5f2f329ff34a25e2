// The commands of docs/tasks/migrate-from-bitnami.md that act on the store. Replacing a Helm
// release stops all members and starts the other program on their data.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { ETCD, MixedCluster, NOT_BUILT, type Server } from './mixed-cluster.ts';

const ROOT = { user: 'root', password: 'secret' };
const page = readFileSync(
  new URL('../../../docs/tasks/migrate-from-bitnami.md', import.meta.url),
  'utf8',
);
const [forward = '', back = ''] = page.split('\n## ');

const commandsIn = (section: string): string[] =>
  [...section.matchAll(/exec my-etcd-0 -- binnacle (?<command>[^#\n]+)/g)].map((match) =>
    match.groups!['command']!.trim(),
  );

async function run(mixed: MixedCluster, command: string): Promise<string> {
  const { code, stdout, stderr } = await mixed.run(...command.split(' '), '--user=root:secret');
  expect(code, `${command}: ${stderr}`).toBe(0);
  return stdout;
}

async function replaceRelease(mixed: MixedCluster, server: Server, flags: string[] = []) {
  await Promise.all(mixed.cluster.members.map((member) => member.stop()));
  for (const index of mixed.servers.keys()) await mixed.switchTo(index, server, flags);
  await mixed.untilHealthy();
}

function storageVersionsIn(table: string): string[] {
  const [head = [], ...rows] = table
    .split('\n')
    .map((line) => line.split(/[|│]/).map((cell) => cell.trim()))
    .filter((cells) => cells.length > 1);
  return rows.map((cells) => cells[head.indexOf('STORAGE VERSION')]!);
}

test.for([
  { version: '3.6', downgrades: ['3.6'] },
  { version: '3.5', downgrades: ['3.6', '3.5'] },
] as const)(
  'etcd $version starts again after a finalized migration',
  { timeout: 300_000 },
  async ({ version, downgrades }, { skip }) => {
    skip(ETCD[version] === undefined, NOT_BUILT);
    await using mixed = await MixedCluster.start([version, version, version], ['--bcrypt-cost=4']);
    await mixed.untilVersion(version);
    using anonymous = mixed.client();
    await anonymous.put('from-etcd', 'value');
    await anonymous.auth.addUser(ROOT.user, ROOT.password);
    await anonymous.auth.grantRole('root', 'root');
    await anonymous.auth.enable();

    await replaceRelease(mixed, 'binnacle', [/extraFlags=\{(.+?)\}/.exec(forward)![1]!]);
    for (const command of commandsIn(forward)) await run(mixed, command);
    await mixed.untilVersion('3.7');
    await run(mixed, 'ctl put from-binnacle value');

    const [status = '', enable = '', poll = '', cancel = ''] = commandsIn(back);
    expect(await run(mixed, status)).toContain('3.7, finalized');
    for (const target of downgrades) {
      await run(mixed, enable.replace('3.6', target));
      const stored = target === '3.5' ? '' : `${target}.0`;
      await eventually(`storage version ${target}`, async () => {
        const versions = storageVersionsIn(await run(mixed, poll));
        return versions.length === 3 && versions.every((each) => each === stored);
      });
      await run(mixed, cancel);
    }
    expect(await run(mixed, status)).toContain(`${version}, reversible`);

    await replaceRelease(mixed, version);
    await mixed.untilVersion(version);
    using root = mixed.client(ROOT);
    await root.put('again', 'value');
    for (const key of ['from-etcd', 'from-binnacle'])
      expect((await root.get(key))?.text()).toBe('value');
  },
);
