import net from 'node:net';
import tls from 'node:tls';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import {
  Message,
  MessageType,
  Snapshot,
  SnapshotMetadata,
} from '../../foundation/wire/gen/raft.ts';
import { peerGet } from './testing/requests.ts';
import { Authority, type PemPair } from '../../foundation/platform/testing/certificates.ts';
import { tlsOptions } from './testing/certificates.ts';
import { append, introduce, startMembers, stopMembers, TestMember } from './testing/harness.ts';

let authority: Authority;
let pair: PemPair;
beforeAll(async () => {
  authority = await Authority.create('peers');
  pair = await authority.issueServer('member', ['ip:127.0.0.1']);
});

let members: TestMember[] = [];
afterEach(async () => {
  await stopMembers(members);
  members = [];
});

test('streams, snapshots and probes work under mutual TLS', async () => {
  const times: number[] = [];
  const options = {
    tls: tlsOptions({ pair }, authority),
    metrics: { roundTripSeconds: (_to: bigint, seconds: number) => void times.push(seconds) },
  };
  members = await startMembers(2, options, 'https');
  const [a, b] = members as [TestMember, TestMember];
  const messages = Array.from({ length: 20 }, (_, i) => append(1n, 2n, i, 1, 50_000));
  a.send(messages);
  await eventually('all arrived', () => b.received.length === 20);
  expect(b.received.map((message) => message.index)).toEqual(messages.map((m) => m.index));
  const snapshot = Snapshot.create({ metadata: SnapshotMetadata.create({ index: 9, term: 1 }) });
  async function* database(): AsyncGenerator<Uint8Array> {
    for (let i = 0; i < 50; i++) yield new Uint8Array(100_000);
  }
  await a.transport.sendSnapshot({
    message: Message.create({ type: MessageType.MsgSnap, from: 1n, to: 2n, term: 1, snapshot }),
    database: database(),
    sizeBytes: 5_000_000,
  });
  await eventually('snapshot reported', () => a.snapshots.length === 1);
  expect(a.snapshots).toEqual([{ id: 2n, ok: true }]);
  await eventually('a probe was answered', () => times.some((seconds) => seconds > 0));
});

async function listening(tlsSettings: ReturnType<typeof tlsOptions>): Promise<TestMember> {
  const member = new TestMember(1n, { tls: tlsSettings });
  members.push(member);
  await member.listen('https://127.0.0.1:0');
  return member;
}

/** The outcome of one request to `member` by a client with these certificates. */
function probe(member: TestMember, client: ReturnType<typeof tlsOptions>): Promise<string> {
  return peerGet(member.url, '/raft/probing', { tls: client }).then(
    (response) => String(response.status),
    () => 'refused',
  );
}

test('a client without a certificate from the cluster’s CA is rejected', async () => {
  const member = await listening(tlsOptions({ pair }, authority));
  const good = tlsOptions({ pair }, authority);
  expect(await probe(member, good)).toBe('200');
  const bare = tls.createSecureContext({ ca: authority.pem });
  expect(await probe(member, { ...good, clientOptions: () => ({ secureContext: bare }) })).toBe(
    'refused',
  );
  const other = await Authority.create('strangers');
  const stranger = await other.issueServer('member', ['ip:127.0.0.1']);
  const foreign = tls.createSecureContext({
    cert: stranger.certificate,
    key: stranger.key,
    ca: authority.pem,
  });
  expect(await probe(member, { ...good, clientOptions: () => ({ secureContext: foreign }) })).toBe(
    'refused',
  );
  await eventually(
    'logged',
    () => member.logger.count('rejected connection on peer endpoint') >= 2,
  );
});

test('a server whose certificate does not match its address is rejected', async () => {
  const elsewhere = await authority.issueServer('member', ['dns:member.invalid']);
  const member = await listening(tlsOptions({ pair: elsewhere }, authority));
  expect(await probe(member, tlsOptions({ pair }, authority))).toBe('refused');
});

test('a client whose certificate is for another address is rejected unless SAN verification is skipped', async () => {
  const away = await authority.issueServer('member', ['ip:127.0.0.9']);
  const client = tlsOptions({ pair: away }, authority);
  const strict = await listening(tlsOptions({ pair }, authority));
  expect(await probe(strict, client)).toBe('refused');
  const line = strict.logger.lines.find((each) => each.message.startsWith('rejected connection'));
  expect(line?.fields?.['error']).toContain('valid for 127.0.0.9, not 127.0.0.1');
  const lax = await listening(tlsOptions({ pair }, authority, { skipClientSanVerification: true }));
  expect(await probe(lax, client)).toBe('200');
});

test('a client certificate with a DNS name is verified by lookup', async () => {
  const local = await authority.issueServer('member', ['dns:localhost']);
  const member = await listening(tlsOptions({ pair }, authority));
  expect(await probe(member, tlsOptions({ pair: local }, authority))).toBe('200');
});

test.each([
  ['common name', { allowedCommonName: ['member'] }, '200'],
  ['one of several common names', { allowedCommonName: ['x', 'member'] }, '200'],
  ['no allowed common name', { allowedCommonName: ['leader'] }, 'refused'],
  ['host', { allowedHostname: ['127.0.0.1'] }, '200'],
  ['no allowed host', { allowedHostname: ['other.example'] }, 'refused'],
])('the allow list matches by %s', async (_name, allowed, outcome) => {
  const member = await listening(tlsOptions({ pair }, authority, allowed));
  expect(await probe(member, tlsOptions({ pair }, authority))).toBe(outcome);
});

test('the allow list applies to servers too', async () => {
  const member = await listening(tlsOptions({ pair }, authority));
  const client = tlsOptions({ pair }, authority, { allowedCommonName: ['leader'] });
  expect(await probe(member, client)).toBe('refused');
});

test('reloaded certificates apply to the next connection', async () => {
  const current = { pair };
  const member = await listening(tlsOptions(current, authority));
  const serial = (): Promise<string> =>
    new Promise((resolve, reject) => {
      const { secureContext } = tlsOptions({ pair }, authority).clientOptions();
      const port = Number(new URL(member.url).port);
      const socket = tls.connect({ port, host: '127.0.0.1', secureContext: secureContext! }, () => {
        resolve(socket.getPeerX509Certificate()?.serialNumber ?? '');
        socket.destroy();
      });
      socket.on('error', reject);
    });
  const before = await serial();
  current.pair = await authority.issueServer('member', ['ip:127.0.0.1']);
  expect(await serial()).not.toBe(before);
});

test('plaintext connections, random bytes and scans neither disrupt a TLS port nor flood the log', async () => {
  const tlsSettings = tlsOptions({ pair }, authority);
  members = await startMembers(2, { tls: tlsSettings }, 'https');
  const [a, b] = members as [TestMember, TestMember];
  for (let i = 0; i < 20; i++) {
    const socket = net.connect(Number(new URL(a.url).port), '127.0.0.1');
    socket.on('error', () => {}).end(i % 2 === 0 ? 'GET / HTTP/1.1\r\n\r\n' : Buffer.alloc(50, i));
    await new Promise((resolve) => socket.once('close', resolve));
  }
  a.send([append(1n, 2n, 0, 1)]);
  await eventually('peers go on', () => b.received.length === 1);
  const warnings = a.logger.lines.filter((line) => line.level === 'warn');
  expect(warnings.length).toBeGreaterThan(0);
  expect(warnings.length).toBeLessThan(6);
});

test('listening on https requires certificates; http with certificates logs a warning', async () => {
  const bare = new TestMember(1n);
  await expect(bare.listen('https://127.0.0.1:0')).rejects.toThrow('without a certificate');
  const member = new TestMember(1n, { tls: tlsOptions({ pair }, authority) });
  members = [member];
  await member.listen();
  expect(member.logger.count('certificate and key are not used')).toBe(1);
});

test('a TLS member’s streams reconnect after a restart', async () => {
  members = await startMembers(2, { tls: tlsOptions({ pair }, authority) }, 'https');
  const [a, b] = members as [TestMember, TestMember];
  await b.restart();
  introduce(b, members);
  await eventually('b dialed again', () => b.isConnected);
  a.send([append(1n, 2n, 4, 2)]);
  await eventually('messages arrive again', () => b.received.length === 1);
});

test.each([
  ['valid for other, not 127.0.0.1', ['dns:other'], {}, {}],
  ['"member" does not have an allowed name', undefined, {}, { allowedCommonName: ['x'] }],
  ['bad certificate', undefined, { allowedCommonName: ['x'] }, {}],
])('a dial that fails with "%s" is reported', async (text, names, listenerRules, dialerRules) => {
  const presented = { pair: await authority.issueServer('member', names) };
  const listener = await listening(tlsOptions(presented, authority, listenerRules));
  const dialer = new TestMember(2n, { tls: tlsOptions({ pair }, authority, dialerRules) });
  members.push(dialer);
  introduce(dialer, members);
  await eventually('the error', () => dialer.transport.certificateErrors().length > 0);
  expect(dialer.transport.certificateErrors()).toEqual([
    { url: listener.url, error: expect.stringContaining(text) },
  ]);
});
