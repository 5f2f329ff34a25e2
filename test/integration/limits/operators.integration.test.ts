// Limits and authentication in operational tasks: JSON clients, metrics, backups and mirrors.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { utf8FromText as bytes } from '../../../node/src/foundation/base/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { TIMEOUT_MS, startSecuredMember } from './secured-member.ts';

const key = bytes('/customers/acme/plan');

test('a certificate limits and names a JSON client, but does not log it in', async () => {
  await using member = await startSecuredMember();
  const { transports, tokens } = member;
  await member.setLimit('certificate/client', { bytesPerSecond: 1 });
  const put = (transport: 'json' | 'websocket', token?: string) =>
    transports.send(KVService.put, { key, value: new Uint8Array(1000) }, { transport, token });
  expect(await put('json')).toBe('etcdserver: user name is empty');
  expect(await put('json', tokens['writer'])).toBe('OK');
  expect(await put('json', tokens['writer'])).toContain('of certificate "client" is reached');
  expect(await put('websocket', tokens['writer'])).toContain('of certificate "client" is reached');
  await expect
    .poll(() => member.records().findLast(({ verb }) => verb === 'put'))
    .toMatchObject({
      user: 'writer',
      certificate: 'client',
      via: 'json',
      code: 'ResourceExhausted',
    });
});

test.each([
  [[], false],
  [['--metrics-public-prefixes'], true],
])(
  'with the flags %j, /metrics shows prefixes to non-root callers: %s',
  async (flags, isPublic) => {
    await using member = await startSecuredMember(flags);
    const { transports, tokens, root } = member;
    await transports.grpc.unary(KVService.put, { key }, TIMEOUT_MS, root);
    const metrics = (token?: string) =>
      transports.http('/metrics', token ? { authorization: token } : {});
    expect(await metrics(`Bearer ${root.token}`)).toContain('{prefix="/customers/acme/"} 1');
    for (const token of [undefined, tokens['writer'], 'expired']) {
      const text = await metrics(token);
      expect(text).toContain('\n# TYPE binnacle_prefix_keys gauge\n');
      expect(text).toContain('\netcd_server_has_leader 1\n');
      expect(text.includes('acme')).toBe(isPublic);
    }
  },
);

test('a cluster that is over all its limits is healthy and can be backed up', async () => {
  const cluster = await startCluster();
  try {
    using client = new Client({ endpoints: cluster.endpoints });
    await client.put('big', 'x'.repeat(100_000));
    await client.put('_binnacle/limits/prefix/', '{"bytesPerSecond":1,"keys":1}');
    await client.get('big');
    await expect(client.get('big')).rejects.toThrow('bytes-per-second=1');
    const endpoints = ['--endpoints', cluster.endpoints.join()];
    expect(await runBinnacle(['ctl', 'endpoint', 'health', ...endpoints])).toMatchObject({
      code: 0,
    });
    const backup = ['backup', 'run', join(cluster.directory, 'backups')];
    const status = ['--status-file', join(cluster.directory, 'status.json')];
    expect(await runBinnacle([...backup, ...status, ...endpoints])).toMatchObject({ code: 0 });
  } finally {
    await cluster.stop();
  }
});

test('make-mirror without root skips the limits of its source, and waits for rates', async () => {
  await using destination = await startSecuredMember();
  const source = await startCluster();
  using client = new Client({ endpoints: source.endpoints });
  for (let i = 0; i < 250; i++) await client.put(`jobs/${i}`, 'x');
  await client.put('_binnacle/limits/prefix/jobs/', '{"requestsPerSecond":1}');
  await destination.setLimit('user/writer', { requestsPerSecond: 100 });
  const { caFile, certFile, keyFile } = destination.cluster.clientTls!;
  const mirror = spawn(BINARY, [
    ...['ctl', 'make-mirror', '--endpoints', source.endpoints.join()],
    ...['--dest-cacert', caFile, '--dest-cert', certFile, '--dest-key', keyFile],
    ...['--dest-user', 'writer:secret', destination.cluster.member(0).clientUrl],
  ]);
  const exited = once(mirror, 'exit');
  let warnings = '';
  mirror.stderr.on('data', (chunk) => (warnings += chunk));
  const count = async () => {
    const all = { key: bytes('\0'), rangeEnd: bytes('\0'), countOnly: true };
    const { grpc } = destination.transports;
    return (await grpc.unary(KVService.range, all, TIMEOUT_MS, destination.root)).count;
  };
  try {
    await expect.poll(count).toBe(251); // includes the destination's own limit
    await client.put('_binnacle/limits/user/other', '{"watchers":1}');
    await client.put('later', 'x');
    await expect.poll(count).toBe(252);
    expect(warnings).toMatch(/^Warning: not copying the limits[^\n]*\n$/);
  } finally {
    mirror.kill();
    await exited;
    await source.stop();
  }
});
