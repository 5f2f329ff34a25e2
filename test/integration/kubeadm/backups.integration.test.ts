// The generated backup pod on three control plane nodes, and commands without flags.
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw } from '../backup/versitygw.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startNodes, type TestNode } from './nodes.ts';

const TIMEOUT_MS = 180_000;

const logging = (nodes: readonly TestNode[], text: string): TestNode[] =>
  nodes.filter(({ log }) => log.includes(text));
const untilLogged = (nodes: readonly TestNode[], text: string): Promise<TestNode> =>
  eventually(text, () => logging(nodes, text)[0], TIMEOUT_MS).catch((cause: unknown) => {
    throw new Error(nodes.map(({ log }) => log).join('---\n'), { cause });
  });

/** Also gives the nodes the bucket's credentials. */
async function generateManifest(nodes: readonly TestNode[], directory: string, port: number) {
  const keyFile = join(directory, 'key');
  const file = join(directory, 'backup.yaml');
  writeFileSync(keyFile, randomBytes(32).toString('hex'));
  const destination = {
    kind: 's3',
    s3: { bucket: BUCKET, endpoint: `http://127.0.0.1:${port}` },
  };
  const backup = {
    enabled: true,
    continuous: true,
    schedule: '@yearly',
    destination,
    encryption: { keyFile },
  };
  writeFileSync(file, JSON.stringify({ name: 'prod', backup }));
  await nodes[0]!.succeed('static-pods', file, '--image=unused', `--output=${directory}`);
  const credentials = Object.entries(CREDENTIALS).map(
    ([name, value]) => `${name.toLowerCase()} = ${value}\n`,
  );
  for (const node of nodes)
    node.write('binnacle/credentials', `[default]\n${credentials.join('')}`);
  return join(directory, 'binnacle-backup.yaml');
}

test('one node at a time archives to S3, and a single node recovers from it', async ({ skip }) => {
  if (versitygw === undefined) skip('versitygw has not been built');
  // A busy machine must not cause elections, which move the work between nodes.
  const { cluster, nodes } = await startNodes({ members: 3, flags: ['--election-timeout=4000'] });
  const s3 = await startVersitygw(cluster.directory);
  onTestFinished(async () => {
    await Promise.all([s3.stop(), ...nodes.map((node) => node.lose())]);
    await cluster.stop();
  });
  const manifest = await generateManifest(nodes, cluster.directory, s3.port);
  const start = (node: TestNode) => node.startAgent(manifest);

  const { members } = JSON.parse(await nodes[0]!.succeed('status', '--json')) as {
    members: { role: string }[];
  };
  const first = nodes[members.findIndex(({ role }) => role === 'leader')]!;
  const others = nodes.filter((node) => node !== first);
  start(first);
  await untilLogged([first], 'started timeline');
  others.forEach(start);
  await first.succeed('ctl', 'put', 'before', '1');
  await eventually(
    'a verified backup and a restorable archive',
    async () => /restorable until.*\nbackup: the last verified/.test(await first.succeed('status')),
    TIMEOUT_MS,
  );
  for (const node of others) await untilLogged([node], 'is a follower');
  expect(logging(nodes, 'starting the archiver')).toEqual([first]);

  await first.lose();
  const second = await untilLogged(others, 'continuing timeline');
  await second.succeed('ctl', 'put', 'after', '2');
  expect(await second.run('status')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('unreachable'),
  });
  expect(logging(nodes, 'taking a scheduled backup')).toEqual([first]);
  expect(await second.stopAgent()).toBe(0);
  expect(second.log).toContain('archived up to');
  await Promise.all(nodes.map((node) => node.lose()));
  const data = readdirSync(join(s3.directory, 'prod')).filter((name) =>
    /\.(snapshot|segment)/.test(name),
  );
  expect(new Set(data.map((name) => name.split('.').at(-1)))).toEqual(new Set(['sealed']));

  rmSync(first.member.dataDir, { recursive: true });
  await first.succeed('restore', '--data-dir', first.member.dataDir);
  first.member.start();
  await cluster.untilHealthy();
  expect(await first.succeed('ctl', 'get', '', '--prefix')).toBe('after\n2\nbefore\n1\n');
  expect((await first.succeed('ctl', 'member', 'list')).trim().split('\n')).toEqual([
    expect.stringContaining(`${first.member.name}, ${first.member.peerUrl}`),
  ]);
}, 600_000);
