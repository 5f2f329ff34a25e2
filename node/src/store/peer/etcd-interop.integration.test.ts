// Binnacle's transport in a cluster with a real etcd leader.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import {
  ConfState,
  Message,
  MessageType,
  Snapshot,
  SnapshotMetadata,
} from '../../foundation/wire/gen/raft.ts';
import { encode } from '../../foundation/wire/index.ts';
import { identityHeaders } from './headers.ts';
import { peerGet, peerPost } from './testing/requests.ts';
import type { PeerTransportOptions } from './options.ts';
import { freePorts } from '../../foundation/platform/testing/ports.ts';
import { Authority } from '../../foundation/platform/testing/certificates.ts';
import { tlsOptions } from './testing/certificates.ts';
import { clusterIdOf, etcdBinary, EtcdMember, memberIdOf } from './testing/etcd.ts';
import { stopMembers, TestMember } from './testing/harness.ts';

const missing = !fs.existsSync(etcdBinary);
if (missing)
  console.warn(`skipped: ${etcdBinary} is not there (test/conformance/build-oracles.sh)`);

let authority: Authority;
let members: TestMember[] = [];
let etcd: EtcdMember | undefined;
beforeEach(async () => {
  authority = await Authority.create('interop');
});
afterEach(async () => {
  await stopMembers(members);
  await etcd?.stop();
  members = [];
});

/** A fake follower that grants every vote and acknowledges every append. */
function follow(member: TestMember, message: Message): void {
  const respond = (type: number, more: Partial<Message> = {}): void => {
    const { from, to, term } = message;
    member.send([Message.create({ type, from: to, to: from, term, ...more })]);
  };
  if (message.type === MessageType.MsgPreVote) respond(MessageType.MsgPreVoteResp);
  if (message.type === MessageType.MsgVote) respond(MessageType.MsgVoteResp);
  if (message.type === MessageType.MsgHeartbeat) {
    respond(MessageType.MsgHeartbeatResp, { context: message.context });
  }
  if (message.type !== MessageType.MsgApp) return;
  const known = member.received.some((each) => each.type === MessageType.MsgApp);
  const last = message.entries.at(-1)?.index ?? message.index;
  // A new member has no previous entry to match.
  if (!known && message.index > 0) {
    respond(MessageType.MsgAppResp, { index: message.index, reject: true });
  } else respond(MessageType.MsgAppResp, { index: last });
}

interface Cluster {
  readonly etcd: EtcdMember;
  readonly etcdId: bigint;
  readonly etcdUrl: string;
  readonly followers: readonly TestMember[];
  /** Starts a follower and adds etcd as its peer. */
  join(follower: TestMember): Promise<void>;
}

async function cluster(
  scheme: 'http' | 'https',
  count: number,
  flags: readonly string[],
  options: Partial<PeerTransportOptions> = {},
): Promise<Cluster> {
  const [clientPort = 0, ...ports] = await freePorts(count + 1);
  const urls = ports.map((port) => `${scheme}://127.0.0.1:${port}`);
  const ids = urls.map(memberIdOf);
  const clusterId = clusterIdOf(ids);
  const followers = urls.slice(1).map((url, i) => {
    const follower: TestMember = new TestMember(
      ids[i + 1]!,
      { clusterId, urls: () => [url], ...options },
      {
        process: (messages) => {
          for (const message of messages) {
            follow(follower, message);
            follower.received.push(message);
          }
        },
      },
    );
    follower.url = url;
    return follower;
  });
  const [etcdId = 0n] = ids;
  const [etcdUrl = ''] = urls;
  etcd = new EtcdMember(urls, clientPort, flags);
  const join = async (follower: TestMember): Promise<void> => {
    members.push(follower);
    await follower.listen(follower.url);
    follower.transport.addPeer(etcdId, [etcdUrl]);
  };
  return { etcd, etcdId, etcdUrl, followers, join };
}

/** Maps the index of each entry that a follower received to its data length. */
function entriesOf(follower: TestMember): Map<number, number> {
  const entries = new Map<number, number>();
  for (const message of follower.received) {
    for (const entry of message.entries) entries.set(entry.index, entry.data.length);
  }
  return entries;
}

async function replicate(both: Cluster): Promise<void> {
  const [follower] = both.followers as [TestMember];
  await both.join(follower);
  await eventually('etcd leads', () => both.etcd.log.includes('ready to serve client requests'));
  for (let i = 0; i < 10; i++) await both.etcd.put(`key${i}`, 'x'.repeat(i * 20_000));
  const entries = [...entriesOf(follower)].toSorted((a, b) => a[0] - b[0]);
  expect(entries.map(([index]) => index)).toEqual(entries.map((_, i) => i + 1));
  expect(entries.filter(([, size]) => size > 180_000).length).toBe(1);
  expect(follower.isConnected).toBe(true);
  expect(both.etcd.log).not.toMatch(/rejected|panic|dropped|lost TCP/);
  expect(follower.logger.count('lost the connection to peer')).toBe(0);
}

describe.skipIf(missing)('with etcd as the leader', () => {
  test('a Binnacle follower votes, and receives and acknowledges entries over the streams', async () => {
    const both = await cluster('http', 2, []);
    await replicate(both);
    const response = await peerGet(both.etcdUrl, '/members');
    expect(Buffer.from(response.body).toString()).toContain('"name":"m0"');
  });

  test('streams and probes work under mutual TLS', async () => {
    const directory = fs.mkdtempSync(path.join(tmpdir(), 'peer-certificates-'));
    onTestFinished(() => fs.rmSync(directory, { recursive: true }));
    const pair = await authority.issueServer('peer', ['ip:127.0.0.1']);
    const file = (name: string, content: string): string => {
      const target = path.join(directory, name);
      fs.writeFileSync(target, content);
      return target;
    };
    const flags = [
      `--peer-cert-file=${file('peer.crt', pair.certificate)}`,
      `--peer-key-file=${file('peer.key', pair.key)}`,
      `--peer-trusted-ca-file=${file('trusted.crt', authority.pem)}`,
      ...['--peer-client-cert-auth', '--peer-cert-allowed-cn=peer'],
    ];
    const times: number[] = [];
    const both = await cluster('https', 2, flags, {
      tls: tlsOptions({ pair }, authority, { allowedCommonName: ['peer'] }),
      metrics: { roundTripSeconds: (_to, seconds) => void times.push(seconds) },
    });
    await replicate(both);
    const [follower] = both.followers as [TestMember];
    await eventually('etcd answered a probe', () => times.some((seconds) => seconds > 0));
    expect(follower.logger.count('clock drift')).toBe(0);
  });

  test('etcd accepts pipeline messages while there is no stream', async () => {
    const both = await cluster('http', 2, []);
    const [follower] = both.followers as [TestMember];
    await eventually('etcd is up', () => both.etcd.log.includes('serving peer traffic'));
    const from = follower.id;
    const to = both.etcdId;
    const vote = Message.create({ type: MessageType.MsgPreVoteResp, from, to, term: 1 });
    const headers = identityHeaders({
      memberId: from,
      clusterId: clusterIdOf([from, to]),
      urls: () => [follower.url],
      serverVersion: '3.7.3',
    });
    const response = await peerPost(
      both.etcdUrl,
      '/raft',
      encode(Message, vote),
      'application/protobuf',
      {
        headers,
      },
    );
    expect(response.status).toBe(204);
  });

  test('a lagging member receives etcd’s snapshot and database', async () => {
    const both = await cluster('http', 3, ['--snapshot-count=5', '--snapshot-catchup-entries=2']);
    const [follower, late] = both.followers as [TestMember, TestMember];
    await both.join(follower);
    await eventually('etcd leads', () => both.etcd.log.includes('ready to serve client requests'));
    for (let i = 0; i < 30; i++) await both.etcd.put(`key${i}`, 'v'.repeat(50_000));
    await both.join(late);
    const isSnapshot = (message: Message): boolean => message.type === MessageType.MsgSnap;
    await eventually('snapshot arrived', () => late.received.some(isSnapshot));
    const message = late.received.find(isSnapshot);
    expect(message?.snapshot?.metadata?.index).toBeGreaterThan(10);
    expect(message?.snapshot?.metadata?.confState?.voters.length).toBe(3);
    const saved = late.logger.lines.find((line) => line.message.startsWith('finished receiving'));
    expect(saved?.fields?.['bytes']).toBeGreaterThan(1_500_000);
    await eventually('etcd saw our answer', () => both.etcd.log.includes('sent database snapshot'));
  });

  test('etcd saves a snapshot sent by Binnacle', async () => {
    const both = await cluster('http', 2, []);
    const [follower] = both.followers as [TestMember];
    await both.join(follower);
    await eventually('streams are up', () => follower.isConnected);
    async function* database(): AsyncGenerator<Uint8Array> {
      for (let i = 0; i < 100; i++) yield new Uint8Array(64 * 1024).fill(i);
    }
    // Uses a different configuration so that etcd's raft ignores the snapshot.
    const confState = ConfState.create({ voters: [5n] });
    const metadata = SnapshotMetadata.create({ index: 100, term: 2, confState });
    await follower.transport.sendSnapshot({
      message: Message.create({
        type: MessageType.MsgSnap,
        from: follower.id,
        to: both.etcdId,
        term: 2,
        snapshot: Snapshot.create({ metadata }),
      }),
      database: database(),
      sizeBytes: 100 * 64 * 1024,
    });
    await eventually('reported', () => follower.snapshots.length === 1);
    expect(follower.snapshots).toEqual([{ id: both.etcdId, ok: true }]);
    expect(both.etcd.log).toContain('"incoming-snapshot-size-bytes":6553600');
  });
});
