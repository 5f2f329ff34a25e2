/**
 * Users, roles and tokens: the server under test responds like etcd, each starts on the other's
 * data, and a mixed cluster makes the same decisions on every member.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { oracle, scratchDirectory, serverBinary } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { COMMANDS, LAST_COMMANDS } from './commands.ts';
import { testMixedCluster, tokenOf } from './mixed-cluster.ts';

const flags = ['--bcrypt-cost=4'];

export async function authSession(report: Report): Promise<void> {
  const directory = scratchDirectory('auth');
  console.log(`  data and logs: ${directory}`);
  const one = { members: 1, tls: false, flags };
  const etcd = await EtcdctlCluster.start({
    ...one,
    binary: oracle('etcd'),
    directory: join(directory, 'etcd'),
  });
  const ours = await EtcdctlCluster.start({
    ...one,
    binary: serverBinary,
    directory: join(directory, 'ours'),
  });
  try {
    await compare(report, COMMANDS, etcd, ours);
    await report.test('what lies in the database is equal', async () => {
      for (const cluster of [etcd, ours]) await cluster.stop();
      assert.deepEqual(await stored(ours), await stored(etcd));
    });
  } finally {
    for (const cluster of [etcd, ours]) await cluster.stop();
  }
  await testTakeOver(report, etcd, ours, directory);
  await testCertificateNames(report, directory);
  await testSignedTokens(report, directory);
  await testMixedCluster(report, join(directory, 'mixed'));
}

async function compare(
  report: Report,
  commands: readonly string[],
  etcd: EtcdctlCluster,
  ours: EtcdctlCluster,
): Promise<void> {
  for (const command of commands) {
    await report.test(`etcdctl ${command}`, async () => {
      const wanted = await respond(etcd, command);
      assert.equal(await respond(ours, command), wanted);
    });
  }
}

/** etcdctl's output, without cluster-specific values and client log lines. */
async function respond(cluster: EtcdctlCluster, command: string): Promise<string> {
  const { code, stdout, stderr } = await cluster.etcdctl(command.split(' '));
  const told = stderr.split('\n').filter((line) => !line.startsWith('{'));
  return `${code}\n${stdout}${told.join('\n')}`
    .replaceAll(/127\.0\.0\.1:\d+/g, 'HOST')
    .replaceAll(/"(cluster_id|member_id|raft_term|leader|dbSize\w*|raft\w+)":\d+,?/g, '')
    .replaceAll(/\b[0-9a-f]{10,16}\b/g, 'ID')
    .replaceAll(/took [\d.]+[µm]?s/g, 'took');
}

/** Reads the auth buckets. Password hashes are salted, so users are compared by name only. */
async function stored(cluster: EtcdctlCluster): Promise<Record<string, string>> {
  const database = join(cluster.members[0]!.dataDir, 'member', 'snap', 'db');
  const bbolt = async (...args: string[]): Promise<string> => {
    const { stdout, stderr, code } = await run(oracle('bbolt'), args);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const found: Record<string, string> = { authUsers: await bbolt('keys', database, 'authUsers') };
  for (const bucket of ['auth', 'authRoles'])
    for (const key of (await bbolt('keys', database, bucket)).trim().split('\n'))
      found[`${bucket} ${key}`] = await bbolt('get', '--format=hex', database, bucket, key);
  return found;
}

async function testTakeOver(
  report: Report,
  etcd: EtcdctlCluster,
  ours: EtcdctlCluster,
  directory: string,
): Promise<void> {
  const one = { members: 1, tls: false, flags, user: 'root:secret' };
  // Each server starts on the other's data.
  const binary = serverBinary;
  const other = oracle('etcd');
  const onTheirs = { ...one, binary, directory: join(directory, 'etcd'), inPlaceOf: etcd };
  const onOurs = { ...one, binary: other, directory: join(directory, 'ours'), inPlaceOf: ours };
  const clusters: EtcdctlCluster[] = [];
  try {
    await report.test('each starts on the data of the other, with authentication on', async () => {
      clusters.push(await EtcdctlCluster.start(onOurs), await EtcdctlCluster.start(onTheirs));
    });
    const [theirs, mine] = clusters;
    if (theirs !== undefined && mine !== undefined)
      await compare(report, ['--user=alice:a1 get jobs/ --prefix', ...LAST_COMMANDS], theirs, mine);
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}

/** The harness's client certificate has the common name `client`. */
async function testCertificateNames(report: Report, directory: string): Promise<void> {
  const start = (binary: string, name: string): Promise<EtcdctlCluster> =>
    EtcdctlCluster.start({ binary, members: 1, flags, directory: join(directory, name) });
  const etcd = await start(oracle('etcd'), 'cn-etcd');
  const ours = await start(serverBinary, 'cn');
  const commands = [
    ...['user add root:secret', 'user add client --no-password', 'role add r'],
    ...['role grant-permission r readwrite mine', 'user grant-role client r', 'auth enable'],
    ...['put mine 1', 'get mine', 'put yours 1', 'user get client', 'user list'],
    '--user=root:secret put yours 1',
    '--user=root:secret user delete client',
    'get mine',
  ];
  try {
    await compare(report, commands, etcd, ours);
  } finally {
    for (const cluster of [etcd, ours]) await cluster.stop();
  }
}

/** The openssl arguments that generate a key for each method. */
const KEYS = {
  EdDSA: ['ed25519'],
  ES256: ['ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1'],
  PS256: ['rsa', '-pkeyopt', 'rsa_keygen_bits:2048'],
};

async function testSignedTokens(report: Report, directory: string): Promise<void> {
  const secret = join(directory, 'jwt.secret');
  writeFileSync(secret, 'a secret that both know');
  await compareSigned(report, directory, 'HS256', secret);
  for (const [method, algorithm] of Object.entries(KEYS)) {
    const key = join(directory, `${method}.key`);
    const made = await run('openssl', ['genpkey', '-out', key, '-algorithm', ...algorithm]);
    assert.equal(made.code, 0, made.stderr);
    await compareSigned(report, directory, method, key);
  }
}

async function compareSigned(
  report: Report,
  directory: string,
  method: string,
  key: string,
): Promise<void> {
  const signed = [...flags, `--auth-token=jwt,sign-method=${method},priv-key=${key}`];
  const start = (binary: string, of: string): Promise<EtcdctlCluster> =>
    EtcdctlCluster.start({
      binary,
      members: 1,
      tls: false,
      flags: signed,
      directory: join(directory, `${method}-${of}`),
    });
  const etcd = await start(oracle('etcd'), 'etcd');
  const ours = await start(serverBinary, 'ours');
  const commands = [
    ...['user add root:secret', 'user add alice:a1', 'auth enable'],
    ...['--user=root:secret put a 1', '--user=alice:a1 get a', '--user=alice:no get a'],
  ];
  try {
    await compare(report, commands, etcd, ours);
    await report.test(`a token that etcd signed with ${method} is valid here`, async () => {
      const token = await tokenOf(etcd.endpoints[0]!, 'root', 'secret');
      assert.equal(await ours.ctl(`--auth-jwt-token=${token}`, 'get', 'a'), 'a\n1');
    });
  } finally {
    for (const cluster of [etcd, ours]) await cluster.stop();
  }
}
