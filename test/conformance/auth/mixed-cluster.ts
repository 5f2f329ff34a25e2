/**
 * A cluster of etcd and Binnacle members, which would diverge if one allowed a request that another
 * denies.
 */
import assert from 'node:assert/strict';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { oracle, serverBinary } from '../../support/paths.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import type { Report } from '../../support/report.ts';

const ROOT = '--user=root:secret';

export async function testMixedCluster(report: Report, directory: string): Promise<void> {
  const cluster = await EtcdctlCluster.start({
    binary: oracle('etcd'),
    binaries: [serverBinary, oracle('etcd'), serverBinary],
    members: 3,
    tls: false,
    directory,
    flags: ['--bcrypt-cost=4'],
  });
  try {
    await setUp(cluster);
    await report.test('members of both kinds permit and deny the same', () => write(cluster));
    await report.test('a token of etcd’s is known to all', () => useOneToken(cluster));
    await report.test('and are equal afterwards', () => assertEqual(cluster));
  } finally {
    await cluster.stop();
  }
}

async function setUp(cluster: EtcdctlCluster): Promise<void> {
  for (const command of [
    ...['user add root:secret', 'user add alice:a1', 'role add r', 'role add s'],
    ...['role grant-permission r readwrite a/ a0', 'role grant-permission r read b/ b0'],
    ...['role grant-permission s readwrite a0 b', 'role grant-permission s write c'],
    ...['role grant-permission s readwrite x', 'role grant-permission s readwrite x z'],
    ...['user grant-role alice r', 'user grant-role alice s', 'auth enable'],
  ])
    await cluster.ctl(...command.split(' '));
}

/** Sends allowed and denied requests to each member, including transactions that mix both. */
async function write(cluster: EtcdctlCluster): Promise<void> {
  for (const [i, endpoint] of cluster.endpoints.entries()) {
    const ask = async (command: string, ...operations: string[]): Promise<string> => {
      const args = ['--user=alice:a1', `--endpoints=${endpoint}`, ...command.split(' ')];
      const input = `\n${operations.join('\n')}\n\n\n`;
      const outcome = await cluster.etcdctl(args, { input });
      if (outcome.code === 0) return 'OK';
      assert.match(outcome.stderr, /etcdserver: permission denied/);
      return 'denied';
    };
    const responses = {
      'a/': await ask(`put a/${i} 1`),
      c: await ask(`put c ${i}`),
      'b/': await ask(`put b/${i} 1`),
      'what is permitted': await ask('txn', `put a/t ${i}`, 'get a/ b'),
      'what is permitted in part': await ask('txn', `put a/t ${i}`, 'put b/t 1'),
      // They hold no key; whether they are permitted depends on all permissions and their order.
      'ranges that end before they begin': [
        await ask('txn', `put a/u ${i}`, 'get y a'),
        await ask('txn', `put a/v ${i}`, 'get a1 a'),
        await ask('txn', `put a/w ${i}`, 'get x a'),
        await ask('txn', `put a/x ${i}`, 'get b/1 a'),
      ],
    };
    assert.deepEqual(
      responses,
      {
        'a/': 'OK',
        c: 'OK',
        'b/': 'denied',
        'what is permitted': 'OK',
        'what is permitted in part': 'denied',
        'ranges that end before they begin': ['denied', 'OK', 'denied', 'denied'],
      },
      endpoint,
    );
    await cluster.ctl(ROOT, `--endpoints=${endpoint}`, 'put', `root/${i}`, '1');
    // Users and roles change between the requests of others.
    await cluster.ctl(ROOT, `--endpoints=${endpoint}`, 'role', 'add', `more-${i}`);
  }
}

/** Uses etcd's JSON gateway, because etcdctl does not print its token. */
export async function tokenOf(endpoint: string, name: string, password: string): Promise<string> {
  const response = await fetch(`${endpoint}/v3/auth/authenticate`, {
    method: 'POST',
    body: JSON.stringify({ name, password }),
  });
  const { token } = (await response.json()) as { token: string };
  return token;
}

async function useOneToken(cluster: EtcdctlCluster): Promise<void> {
  const token = await tokenOf(cluster.endpoints[1]!, 'alice', 'a1');
  assert.match(token, /^[a-zA-Z]{16}\.\d+$/);
  for (const endpoint of cluster.endpoints) {
    const login = [`--auth-jwt-token=${token}`, `--endpoints=${endpoint}`];
    assert.equal(await cluster.ctl(...login, 'get', 'a/0', '--print-value-only'), '1');
    const { stderr } = await cluster.etcdctl([...login, 'get', 'root/0']);
    assert.match(stderr, /etcdserver: permission denied/);
  }
}

async function assertEqual(cluster: EtcdctlCluster): Promise<void> {
  const told = async (): Promise<string[]> => {
    const output = await cluster.ctl(ROOT, 'endpoint', 'hashkv', '--cluster', '-w', 'json');
    const all = JSON.parse(output) as { HashKV: { hash: number; hash_revision: number } }[];
    return all.map(({ HashKV }) => `${HashKV.hash} at ${HashKV.hash_revision}`);
  };
  await eventually('equal revisions', async () => {
    const hashes = await told();
    return hashes.length === 3 && new Set(hashes).size === 1 ? true : undefined;
  });
}
