// Peers that switch between plaintext and TLS while exchanging messages.
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { connect } from 'node:net';
import { peerGet } from './testing/requests.ts';
import type { PeerTls } from './options.ts';
import { Authority, type PemPair } from '../../foundation/platform/testing/certificates.ts';
import { tlsOptions } from './testing/certificates.ts';
import { append, startMembers, stopMembers, type TestMember } from './testing/harness.ts';

type Accepts = 'plain' | 'both' | 'tls';

let authority: Authority;
let pair: PemPair;
let accepts: Accepts;
let members: TestMember[] = [];

beforeAll(async () => {
  authority = await Authority.create('peers');
  pair = await authority.issueServer('member', ['ip:127.0.0.1']);
});
beforeEach(() => void (accepts = 'plain'));
afterEach(async () => {
  await stopMembers(members);
  members = [];
});

const withScheme = (url: string, scheme: string): string => url.replace(/^https?:/, `${scheme}:`);

function liveTls(more: Partial<PeerTls> = {}): PeerTls {
  return tlsOptions({ pair }, authority, {
    accepts: () => accepts,
    dialUrls: (urls) => {
      const to = (scheme: string): string[] => urls.map((url) => withScheme(url, scheme));
      if (accepts === 'plain') return to('http');
      if (accepts === 'tls') return to('https');
      return [...new Set([...urls, ...to('http'), ...to('https')])];
    },
    allowedCommonName: ['member'],
    ...more,
  });
}

/** Updates all members' peer URLs to this scheme. */
function advertise(scheme: 'http' | 'https'): void {
  for (const member of members) {
    for (const other of members) {
      if (other !== member) member.transport.updatePeer(other.id, [withScheme(other.url, scheme)]);
    }
  }
}

const allDialed = (scheme: string): boolean =>
  members.every((member) =>
    [...member.transport.dialedUrls().values()].every((url) => url?.startsWith(`${scheme}:`)),
  );

const reconsider = (graceMs: number): void => {
  for (const member of members) member.transport.applyTlsMode(graceMs);
};

test('no message is lost and no peer is reported unreachable while streams switch to TLS and back', async () => {
  members = await startMembers(3, { tls: liveTls() });
  const [a, b] = members as [TestMember, TestMember];
  let sent = 0;
  const sending = setInterval(() => {
    for (let i = 0; i < 20; i++) a.send([append(1n, 2n, sent++, 1, 2_000)]);
  }, 1);
  for (const [next, scheme] of [
    ['both', 'http'],
    ['both', 'https'],
    ['tls', 'https'],
    ['both', 'https'],
    ['both', 'http'],
    ['plain', 'http'],
  ] as const) {
    accepts = next;
    advertise(scheme);
    reconsider(60_000);
    await eventually(`streams by ${scheme}`, () => allDialed(scheme));
    const before = sent;
    await eventually('more was sent', () => sent > before + 200);
  }
  clearInterval(sending);
  await eventually('all arrived', () => b.received.length === sent);
  const indexes = b.received.map((message) => message.index).sort((x, y) => x - y);
  expect(indexes).toEqual(Array.from({ length: sent }, (_, i) => i));
  expect(members.flatMap((member) => member.unreachable)).toEqual([]);
  expect(members.map((member) => member.logger.count('lost the connection to peer'))).toEqual([
    0, 0, 0,
  ]);
});

test('plaintext connections are closed after the grace period once only TLS is accepted', async () => {
  members = await startMembers(2, { tls: liveTls() });
  const [a] = members as [TestMember];
  const plain = connect(Number(new URL(a.url).port), '127.0.0.1');
  plain.write('GET /raft/probing HTTP/1.1\r\nHost: a\r\n\r\n');
  await new Promise((resolve) => plain.once('data', resolve));
  plain.on('error', () => {});
  const cut = new Promise((resolve) => plain.once('close', resolve));
  accepts = 'tls';
  reconsider(50);
  await cut;
  await eventually('streams moved', () => allDialed('https'));
});

test('in mixed mode, an untrusted certificate or wrong common name is rejected while plaintext still works', async () => {
  accepts = 'both';
  members = await startMembers(2, { tls: liveTls() });
  const [a] = members as [TestMember];
  const probe = (scheme: string, tls?: PeerTls): Promise<number> =>
    peerGet(withScheme(a.url, scheme), '/raft/probing', { tls }).then(
      ({ status }) => status,
      () => 0,
    );
  const named = async (commonName: string): Promise<PeerTls> =>
    tlsOptions({ pair: await authority.issueServer(commonName, ['ip:127.0.0.1']) }, authority);
  expect(await probe('http')).toBe(200);
  expect(await probe('https', await named('member'))).toBe(200);
  expect(await probe('https', await named('client'))).toBe(0);
  const strangers = await Authority.create('strangers');
  const stranger = await strangers.issueServer('member', ['ip:127.0.0.1']);
  expect(await probe('https', tlsOptions({ pair: stranger }, authority))).toBe(0);
});

test('an idle connection does not block others', async () => {
  accepts = 'both';
  members = await startMembers(1, { tls: liveTls() });
  const [a] = members as [TestMember];
  const silent = connect(Number(new URL(a.url).port), '127.0.0.1');
  await new Promise((resolve) => silent.once('connect', resolve));
  expect((await peerGet(a.url, '/raft/probing')).status).toBe(200);
  silent.destroy();
});

test('a member with an outdated scheme for a peer still connects, and switches once it learns the new one', async () => {
  accepts = 'both';
  members = await startMembers(2, { tls: liveTls({ accepts: () => 'tls' }) });
  const [a, b] = members as [TestMember, TestMember];
  expect(a.url).toMatch(/^http:/);
  await eventually('streams by the way out', () => allDialed('https'));
  a.send([append(1n, 2n, 0, 1)]);
  await eventually('it arrived', () => b.received.length === 1);
  advertise('https');
  await eventually('streams by the right URL', () => allDialed('https'));
});

test('a stream established through the fallback URL returns to the preferred URL', async () => {
  accepts = 'both';
  let port: Accepts = 'plain';
  members = await startMembers(2, { tls: liveTls({ accepts: () => port }) });
  advertise('https');
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(allDialed('http')).toBe(true);
  port = 'both';
  await eventually('streams by the right URL', () => allDialed('https'));
});
