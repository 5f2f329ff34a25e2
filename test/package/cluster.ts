// `npx binnacle up` in the user's directory, and etcdctl on what it starts.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { oracle } from '../support/paths.ts';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import type { Report } from '../support/report.ts';
import { runOrFail, type Project } from './project.ts';

/** What `--status --json` tells. */
export interface Cluster {
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly members: readonly { readonly role: string }[];
}

/** Starts a cluster, has it used, and stops it again. */
export async function testCluster(
  report: Report,
  project: Project,
  use: (cluster: Cluster) => Promise<void>,
  start: readonly string[] = ['npx', 'binnacle', 'up'],
): Promise<void> {
  const [command = '', ...args] = start;
  const up = async (...flags: string[]): Promise<string> =>
    (await project.run('npx', ['binnacle', 'up', ...flags], { timeoutMs: 180_000 })).stdout;
  const [clientPort] = await freePorts(1);
  // Ports of its own: others may run a cluster on this machine.
  const local = `local: { clientPort: ${clientPort}, peerPort: ${clientPort! + 1} }`;
  writeFileSync(project.file('cluster.yaml'), `members: 3\n${local}\n`);
  const isUp = await report.test(
    `${start.join(' ')} starts a cluster, and says how it is stopped`,
    async () => {
      const options = { timeoutMs: 180_000 };
      const { stdout, stderr } = await project.run(command, [...args, '--detach'], options);
      assert.match(
        stdout,
        command === 'npm' ? /stop it with `npm stop`/ : /stop it with `npx binnacle up --stop`/,
      );
      assert.equal(stderr, '');
      assert.ok(
        existsSync(project.file('.binnacle/members/m1')),
        'its state is beside package.json',
      );
    },
  );
  if (!isUp) {
    await up('--stop');
    return;
  }
  const cluster = JSON.parse(await up('--status', '--json')) as Cluster;
  await report.test('three members serve etcdctl under mutual TLS', async () => {
    assert.equal(cluster.members.filter(({ role }) => role === 'follower').length, 2);
    const args = ['--endpoints', cluster.endpoints.join(), '--cacert', cluster.caFile].concat([
      '--cert',
      cluster.certFile,
      '--key',
      cluster.keyFile,
    ]);
    await runOrFail(oracle('etcdctl'), [...args, 'put', 'greeting', 'hello']);
    const { stdout } = await runOrFail(oracle('etcdctl'), [...args, 'get', 'greeting']);
    assert.equal(stdout, 'greeting\nhello\n');
  });
  await use(cluster);
  await report.test('npx binnacle up --stop ends it', async () => {
    assert.match(await up('--stop'), /^Stopped\./);
  });
}
