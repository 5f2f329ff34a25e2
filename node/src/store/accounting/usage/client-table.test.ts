import { beforeEach, expect, test } from 'vitest';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { WorkSampler } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { PeerInfo } from '../../rpc/index.ts';
import { reportClients } from './client-report.ts';
import { ClientTable } from './client-table.ts';

let clock: FakeClock;
let users: Record<string, string>;
let isEnabled: boolean;
let table: ClientTable;

beforeEach(() => {
  clock = new FakeClock();
  users = {};
  isEnabled = false;
  const access = {
    get isEnabled() {
      return isEnabled;
    },
    nameOf: (call: { header(name: string): string | undefined }) =>
      users[call.header('token') ?? ''] ?? '',
  };
  table = new ClientTable(access, new WorkSampler(clock, { uint32: () => 99 }));
});

const peerAt = (remoteAddress: string, certificateCommonName?: string): PeerInfo => ({
  remoteAddress,
  certificateCommonName,
  isSecure: false,
});

function callFrom(peer: PeerInfo, token?: string): void {
  const call = new FakeCall(token === undefined ? {} : { token }, peer.certificateCommonName);
  Object.assign(call, { remoteAddress: peer.remoteAddress });
  table.of(call, peer).receivedBytes += 10;
}

const told = () =>
  reportClients(table, [], []).clients.map(({ user, certificate, address, requests }) => [
    ...[user, certificate, address, requests],
  ]);

test('connections from one address are one client, regardless of port', () => {
  callFrom(peerAt('10.0.0.1:1111'));
  callFrom(peerAt('10.0.0.1:2222'));
  callFrom(peerAt('[fd00::1]:2222', 'apiserver'));
  expect(told()).toEqual([
    ['', '', '10.0.0.1', 2],
    ['', 'apiserver', 'fd00::1', 1],
  ]);
});

test('users who share a connection are counted separately, once their token is known', () => {
  isEnabled = true;
  users = { a: 'ann', b: 'bob' };
  const proxy = peerAt('10.0.0.9:1');
  for (const token of ['a', 'b', 'a', 'late']) callFrom(proxy, token);
  users['late'] = 'eve';
  callFrom(proxy, 'late');
  expect(told().sort()).toEqual([
    ['', '', '10.0.0.9', 1],
    ['ann', '', '10.0.0.9', 2],
    ['bob', '', '10.0.0.9', 1],
    ['eve', '', '10.0.0.9', 1],
  ]);
});

test('memory is bounded for any number of clients, and no request is lost', () => {
  const busy = peerAt('10.0.0.1:1');
  for (let i = 0; i < 10_000; i++) {
    callFrom(peerAt(`10.${i >>> 8}.${i & 255}.7:1`));
    callFrom(busy);
  }
  expect([...table.all()].length).toBeLessThanOrEqual(2000);
  const { clients, otherClients } = reportClients(table, [], []);
  expect(clients).toHaveLength(1000);
  expect(clients[0]).toMatchObject({
    address: '10.0.0.1',
    requests: 10_000,
    receivedBytes: 100_000,
  });
  expect(clients.reduce((sum, { requests }) => sum + requests, otherClients.requests)).toBe(20_000);
});

test('held memory and watchers are reported with their clients', () => {
  const peer = peerAt('10.0.0.1:1');
  callFrom(peer);
  const held = [
    { peer, heldBytes: 100 },
    { peer, heldBytes: 20 },
    { peer: peerAt('10.0.0.2:1'), heldBytes: 3 },
  ];
  const { clients, otherClients } = reportClients(table, held, [peer.client, undefined]);
  expect(clients).toMatchObject([{ heldBytes: 120, watchers: 1 }]);
  expect(otherClients).toMatchObject({ heldBytes: 3, watchers: 1 });
});

test('CPU time is charged to the right client: exactly under light load, on average under heavy load', () => {
  const a = peerAt('10.0.0.1:1');
  const b = peerAt('10.0.0.2:1');
  callFrom(a);
  callFrom(b);
  const { work } = table;
  const piece = (peer: PeerInfo, ms: number): void => {
    // An entry's client is not known until its response is sent.
    const beganMs = work.begin(undefined);
    const responseMs = work.begin(peer.client);
    clock.advance(ms);
    work.end(responseMs);
    work.end(beganMs);
  };
  for (let i = 0; i < 20; i++) piece(i % 2 === 0 ? a : b, i % 2 === 0 ? 3 : 1);
  expect([a.client?.workMs, b.client?.workMs]).toEqual([30, 10]);
  // Alternate, so that every second piece of work belongs to the same client.
  for (let i = 0; i < 400_000; i++) piece(i % 2 === 0 ? a : b, i % 2 === 0 ? 0.003 : 0.001);
  const ofA = (a.client?.workMs ?? 0) - 30;
  const ofB = (b.client?.workMs ?? 0) - 10;
  expect(ofA / 600).toBeGreaterThan(0.9);
  expect(ofA / 600).toBeLessThan(1.1);
  expect(ofB / 200).toBeGreaterThan(0.9);
  expect(ofB / 200).toBeLessThan(1.1);
});

test('clients with long names are merged earlier', () => {
  for (let i = 0; i < 500; i++) callFrom(peerAt('10.0.0.1:1', String(i).padEnd(32_000, 'x')));
  const kept = [...table.all()].length;
  expect(kept).toBeLessThan(40);
  expect(table.other.requests).toBe(500 - kept);
});
