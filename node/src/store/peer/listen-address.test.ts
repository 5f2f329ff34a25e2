import { networkInterfaces } from 'node:os';
import { afterEach, expect, test } from 'vitest';
import { peerGet } from './testing/requests.ts';
import { listenAddress } from './listen-address.ts';
import { stopMembers, TestMember } from './testing/harness.ts';

let members: TestMember[] = [];
afterEach(async () => {
  await stopMembers(members);
  members = [];
});

test('0.0.0.0 listens on all addresses, including IPv6', async () => {
  const member = new TestMember(1n);
  members = [member];
  await member.listen('http://0.0.0.0:0');
  const { port } = new URL(member.url);
  // macOS also has fe80::1, which needs a zone that a URL cannot hold.
  const loopback = Object.values(networkInterfaces()).flatMap((addresses) =>
    (addresses ?? []).filter(({ internal, scopeid }) => internal && !scopeid),
  );
  expect(loopback.length).toBeGreaterThan(0);
  for (const { address, family } of loopback) {
    const host = family === 'IPv6' ? `[${address}]` : address;
    const response = await peerGet(`http://${host}:${port}`, '/raft/probing');
    expect(response.status, host).toBe(200);
  }
});

test('localhost binds 127.0.0.1 regardless of the order in the hosts file, and ::1 only as a fallback', async () => {
  const url = new URL('http://localhost:2379');
  const v4 = { address: '127.0.0.1', family: 4 };
  const v6 = { address: '::1', family: 6 };
  const hosts = (...found: (typeof v4)[]) => listenAddress(url, () => Promise.resolve(found));
  expect(await hosts(v6, v4)).toEqual({ host: '127.0.0.1', port: 2379 });
  expect(await hosts(v6)).toEqual({ host: '::1', port: 2379 });
});

test.each([
  ['http://127.0.0.1:80', { host: '127.0.0.1', port: 80 }],
  ['https://[::1]:443', { host: '::1', port: 443 }],
  ['http://[::]:443', { host: '::', port: 443 }],
])('%s is bound as written', async (url, address) => {
  expect(await listenAddress(new URL(url))).toEqual(address);
});
