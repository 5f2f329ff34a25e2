import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { destinationOf } from './destination.ts';
import { peerGet } from './testing/requests.ts';
import type { PeerTransportOptions } from './options.ts';
import { Authority } from '../../foundation/platform/testing/certificates.ts';
import { tlsOptions } from './testing/certificates.ts';
import {
  append,
  heartbeat,
  introduce,
  snapshotMessage,
  stopMembers,
  TestMember,
} from './testing/harness.ts';

let directory: string;
let members: TestMember[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-peers-'));
});
afterEach(async () => {
  await stopMembers(members);
  rmSync(directory, { recursive: true });
});

async function startPair(scheme: string, options: Partial<PeerTransportOptions>) {
  const a = new TestMember(1n, options);
  const b = new TestMember(2n, options);
  members = [a, b];
  for (const member of members) await member.listen(`${scheme}://${directory}/${member.id}.sock`);
  return { a, b };
}

/** Sends a pipeline message, a stream message and a snapshot. */
async function speak(a: TestMember, b: TestMember): Promise<void> {
  a.transport.addPeer(b.id, [b.url]);
  a.send([heartbeat(1n, 2n)]);
  await eventually('the posted message', () => b.received.length === 1);
  introduce(b, members);
  await eventually('streams are up', () => b.isConnected);
  const large = append(1n, 2n, 0, 10, 200_000);
  a.send([large]);
  await eventually('entries', () => b.received.length === 2);
  expect(b.received[1]).toEqual(large);
  const database = (async function* () {
    yield await Promise.resolve(new Uint8Array(1_000_000));
  })();
  const snapshot = { message: snapshotMessage(77), database, sizeBytes: 1_000_000 };
  expect(await a.transport.sendSnapshot(snapshot)).toBe(true);
}

test('messages, streams, snapshots and probes work over Unix sockets', async () => {
  const times: number[] = [];
  const { a, b } = await startPair('unix', {
    metrics: { roundTripSeconds: (_to, seconds) => void times.push(seconds) },
  });
  await speak(a, b);
  await eventually('an answered probe', () => times.length > 0);
  await stopMembers(members);
  expect(existsSync(`${directory}/1.sock`)).toBe(false);
});

test('unixs uses mutual TLS: a certificate is required, but the address is not checked', async () => {
  const authority = await Authority.create('sockets');
  const tls = tlsOptions(
    { pair: await authority.issueServer('peer', ['dns:localhost']) },
    authority,
  );
  const { a, b } = await startPair('unixs', { tls });
  await speak(a, b);
  const stranger = { ...tls, clientOptions: () => ({ rejectUnauthorized: false }) };
  await expect(peerGet(a.url, '/raft/probing', { tls: stranger })).rejects.toThrow();
  await expect(peerGet(a.url.replace('unixs', 'unix'), '/raft/probing')).rejects.toThrow();
  expect((await peerGet(a.url, '/raft/probing', { tls })).status).toBe(200);
});

test.each([
  ['unix://localhost:2380', 'localhost:2380'],
  ['unixs://Etcd.unix:1', 'Etcd.unix:1'],
  ['unix://localhost:80/as/etcd/leaves/out', 'localhost:80'],
  ['unix:///run/binnacle/m1.sock', '/run/binnacle/m1.sock'],
  ['unix:run/m1.sock', 'run/m1.sock'],
  ['http://localhost:2380', undefined],
])('%s maps to the file %s', (url, file) => {
  expect(destinationOf(new URL(url)).socketPath).toBe(file);
});
