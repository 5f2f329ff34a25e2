// CA rotation under write load: trust both CAs, reissue the certificates, then drop the old CA.
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  Authority,
  type PemPair,
} from '../../../node/src/foundation/platform/testing/certificates.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import {
  LiveCluster,
  PEER_NAME,
  etcdctl,
  writeUser,
  type TlsReport,
  type UserFiles,
} from './live-cluster.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { Writer } from '../../support/writer.ts';

const MUTUAL = { accept: 'mutual', advertise: 'https' } as const;

let cluster: LiveCluster;
let former: Authority;
/** Has the same name as the old CA, as some tools do. */
let next: Authority;
let user: UserFiles;

interface Leaves {
  readonly server: PemPair;
  readonly peer: PemPair;
}

async function leavesOf(authority: Authority): Promise<Leaves> {
  return {
    server: await authority.issueServer('demo-server'),
    peer: await authority.issueServer(PEER_NAME),
  };
}

/** Gives all members these certificates and waits until all use them. */
async function exchange(leaves: Leaves, trust: string, authorities: number): Promise<void> {
  const before = await cluster.report(cluster.member(0)).catch(() => undefined);
  const content = {
    server: { pair: leaves.server, trust },
    peer: { pair: leaves.peer, trust },
  };
  for (const { directory } of cluster.members) directory.update(content);
  const isNew = (report: TlsReport): boolean =>
    report.server.trust.length === authorities &&
    report.peer.trust.length === authorities &&
    JSON.stringify(report.server) !== JSON.stringify(before?.server);
  await cluster.untilAll('the new certificates', isNew);
}

beforeAll(async () => {
  former = await Authority.create('rotated');
  next = await Authority.create('rotated');
  const leaves = await leavesOf(former);
  cluster = await LiveCluster.start(3, {
    policy: MUTUAL,
    server: { pair: leaves.server, trust: former.pem },
    peer: { pair: leaves.peer, trust: former.pem },
  });
  user = await writeUser(cluster.directory, former);
  await cluster.untilFollowed(MUTUAL);
});
afterAll(() => cluster.stop());

/** Moves leadership off the last member, so that it can restart without losing a request. */
async function leadElsewhere(): Promise<void> {
  const json = await etcdctl(
    cluster.endpoints('https'),
    user,
    ...['endpoint', 'status', '-w', 'json'],
  );
  const statuses = JSON.parse(json, (key, value: unknown) =>
    key === 'leader' || key === 'member_id' ? String(value) : value,
  ) as { Status: { leader: string; header: { member_id: string } } }[]; // etcdctl's own format
  const [first, , last] = statuses.map((one) => one.Status);
  if (last === undefined || first === undefined || last.leader !== last.header.member_id) return;
  const target = (await cluster.report(cluster.member(0))).memberId;
  await etcdctl(cluster.endpoints('https').slice(2), user, 'move-leader', target);
}

/** Restarts the last member, so that all of its connections use the current certificates. */
async function restartLast(): Promise<void> {
  const last = cluster.member(2);
  await last.restart();
  await eventually(
    'the last member to be back',
    () => etcdctl(cluster.endpoints('https').slice(2), user, 'get', 'written/000/0'),
    15_000,
  );
}

test('old CA, both CAs, new leaves, new CA only: nothing fails, and new connections work at each step', async () => {
  await eventually('a leader elsewhere', () => leadElsewhere().then(() => true));
  using writing = new Client({
    endpoints: cluster.endpoints('https').slice(0, 2),
    tls: user,
  });
  const writer = new Writer(writing, { concurrency: 4 });
  await writer.untilWritten(20);
  const both = former.pem + next.pem;
  const check = async (step: string): Promise<void> => {
    await restartLast();
    await writer.untilWritten(20);
    await etcdctl(cluster.endpoints('https'), user, 'endpoint', 'health');
    expect(writer.failures, step).toEqual([]);
  };
  await exchange(await leavesOf(former), both, 2);
  writeFileSync(user.caFile, both);
  await check('both are trusted');

  const leaves = await leavesOf(next);
  await exchange(leaves, both, 2);
  await check('leaves are new');
  await writeUser(cluster.directory, next, both);
  await check('the user has a new certificate');

  const oldUser = await writeUser(cluster.directory, next, both);
  await exchange(leaves, next.pem, 1);
  writeFileSync(oldUser.caFile, next.pem);
  await check('the old one is dropped');
  await writer.stop();

  const stranger = await former.issueClient('root');
  writeFileSync(user.certFile, stranger.certificate);
  writeFileSync(user.keyFile, stranger.key);
  await expect(etcdctl(cluster.endpoints('https'), user, 'get', 'x')).rejects.toThrow();
  await writeUser(cluster.directory, next, next.pem);
});

test('a peer with the wrong common name is rejected until it has the right one', async () => {
  const last = cluster.member(2);
  await eventually('a leader elsewhere', () => leadElsewhere().then(() => true));
  const wrong = await next.issueServer('demo-server');
  const right = await next.issueServer(PEER_NAME);
  await last.kill();
  last.directory.update({ peer: { pair: wrong, trust: next.pem } });
  const seen = cluster.log(cluster.member(0)).length;
  last.start();
  await eventually('the refusal', () =>
    cluster.log(cluster.member(0)).slice(seen).includes('client certificate authentication failed'),
  );
  const get = () => etcdctl(cluster.endpoints('https').slice(2), user, 'get', 'written/000/0');
  await expect(get()).rejects.toThrow();
  last.directory.update({ peer: { pair: right, trust: next.pem } });
  await eventually('the member to be let in', get);
});

test('partial or missing files are not loaded', async () => {
  const first = cluster.member(0);
  const { policy, advertise, server, peer } = await cluster.report(first);
  const renewed = await next.issueServer('demo-server');
  const torn = {
    certificate: renewed.certificate.slice(0, -60),
    key: renewed.key,
  };
  const half = { certificate: renewed.certificate, key: (await next.issueServer()).key };
  for (const [content, warning] of [
    [{ server: { pair: torn, trust: next.pem } }, 'contains a truncated certificate'],
    [{ server: { pair: half, trust: next.pem } }, 'does not match the certificate'],
    [{ policy: '{"accept":"pl' }, 'is not valid JSON'],
    [{ policy: '{"accept":"plain","advertise":"https"}' }, 'no client could connect'],
    [{ policy: undefined, server: undefined, peer: undefined }, 'no such file'],
  ] as const) {
    const seen = readFileSync(first.logFile).length;
    first.directory.update(content);
    await eventually(`a warning of "${warning}"`, () =>
      cluster.log(first).slice(seen).includes(warning),
    );
    expect(await cluster.report(first), warning).toMatchObject({ policy, advertise, server, peer });
    await etcdctl(cluster.endpoints('https').slice(0, 1), user, 'put', 'still', 'there');
  }
});
