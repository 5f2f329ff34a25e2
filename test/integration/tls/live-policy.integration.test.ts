// Switches TLS on and off under write load (plain → both → https → mutual → back) without a failed
// request, including for members that were down during the change.
import { existsSync } from 'node:fs';
import { request } from 'node:http';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Authority } from '../../../node/src/foundation/platform/testing/certificates.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import {
  ETCDCTL,
  LiveCluster,
  PEER_NAME,
  etcdctl,
  writeUser,
  type UserFiles,
} from './live-cluster.ts';
import type { MountedContent, Policy } from './mounted-directory.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { Writer } from '../../support/writer.ts';

const PLAIN: Policy = { accept: 'plain', advertise: 'http' };
const BOTH_HTTP: Policy = { accept: 'both', advertise: 'http' };
const BOTH_HTTPS: Policy = { accept: 'both', advertise: 'https' };
const SERVER: Policy = { accept: 'server', advertise: 'https' };
const MUTUAL: Policy = { accept: 'mutual', advertise: 'https' };
/**
 * How often clients refresh the members' URLs. A rollout must stay in "both" for at least this
 * long.
 */
const SYNC_MS = 300;

let cluster: LiveCluster;
let authority: Authority;
let user: UserFiles;

async function certificatesOf(from: Authority, trust = from.pem): Promise<MountedContent> {
  return {
    server: { pair: await from.issueServer('demo-server'), trust },
    peer: { pair: await from.issueServer(PEER_NAME), trust },
  };
}

beforeAll(async () => {
  authority = await Authority.create('live');
  cluster = await LiveCluster.start(3, { policy: PLAIN });
  user = await writeUser(cluster.directory, authority);
  await cluster.untilFollowed(PLAIN);
});
afterAll(() => cluster.stop());

/** Checks which connections a policy accepts, for etcdctl and for HTTP/1.1. */
async function checkDoors({ accept }: Policy): Promise<void> {
  const plainWorks = accept === 'plain' || accept === 'both';
  const tlsWorks = accept !== 'plain';
  const outcomes = await Promise.all([
    attempt(etcdctl(cluster.endpoints('http'), undefined, 'put', 'doors', 'plain')),
    attempt(etcdctl(cluster.endpoints('https'), user, 'put', 'doors', 'tls')),
    attempt(health('http')),
  ]);
  expect(outcomes, accept).toEqual([plainWorks, tlsWorks, plainWorks]);
}

const attempt = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );

function health(scheme: 'http'): Promise<number> {
  const url = `${cluster.endpoints(scheme)[0]}/health`;
  return new Promise((resolve, reject) => {
    const sent = request(url, { agent: false, timeout: 2_000 }, (response) => {
      response.resume();
      response.once('end', () => resolve(response.statusCode ?? 0));
    });
    sent.once('timeout', () => sent.destroy(new Error('no answer')));
    sent.once('error', reject);
    sent.end();
  });
}

test('TLS is enabled, made mutual and disabled again while a client writes', async () => {
  expect(existsSync(ETCDCTL), 'etcdctl is built by test/conformance').toBe(true);
  const ids = (await Promise.all(cluster.members.map((member) => cluster.report(member)))).map(
    (report) => report.memberId,
  );
  using writing = new Client({
    endpoints: cluster.endpoints(),
    tls: user,
    syncIntervalMs: SYNC_MS,
  });
  const writer = new Writer(writing, { concurrency: 4 });
  let seen = 0;
  let ended = false;
  // Watch from the first revision: each write must be seen exactly once across all changes.
  writing.watch(
    'written/',
    { prefix: true, startRevision: 1 },
    { events: ({ events }) => void (seen += events.length), end: () => void (ended = true) },
  );
  await writer.untilWritten(20);
  const certificates = await certificatesOf(authority);
  for (const { directory } of cluster.members) directory.update(certificates);
  for (const policy of [BOTH_HTTP, BOTH_HTTPS, SERVER, MUTUAL, BOTH_HTTPS, BOTH_HTTP, PLAIN]) {
    await cluster.follow(policy);
    await writer.untilWritten(20);
    await checkDoors(policy);
    await sleep(3 * SYNC_MS);
    expect(writer.failures, JSON.stringify(policy)).toEqual([]);
  }
  await writer.stop();
  await eventually('an event for each write', () => seen >= writer.written);
  expect(seen).toBe(writer.written);
  expect(ended).toBe(false);
  expect(writer.failures).toEqual([]);
  const after = await Promise.all(cluster.members.map((member) => cluster.report(member)));
  expect(after.map((report) => report.memberId)).toEqual(ids);
});

/**
 * Stopped members and the others reconnect, although each side knows the other by an outdated URL.
 */
test('a member that was down for the whole change rejoins with the new scheme and the same ID', async () => {
  const away = cluster.member(2);
  const { memberId } = await cluster.report(away);
  await away.stop();
  for (const policy of [BOTH_HTTP, BOTH_HTTPS, MUTUAL]) {
    for (const { directory } of cluster.members) directory.update({ policy });
    await cluster.untilAll(
      `policy ${policy.accept}, own URLs ${policy.advertise}`,
      (report) =>
        report.policy?.accept === policy.accept &&
        [...report.advertise.peer, ...report.advertise.client].every((url) =>
          url.startsWith(`${policy.advertise}:`),
        ),
    );
  }
  const known = (await cluster.report(cluster.member(0))).knownAdvertise.peer;
  expect(known[memberId]?.[0]).toMatch(/^http:/);
  away.start();
  await cluster.untilFollowed(MUTUAL);
  expect((await cluster.report(away)).memberId).toBe(memberId);
  await etcdctl(cluster.endpoints('https').slice(2), user, 'put', 'back', 'again');
  await cluster.untilAll('streams by TLS', (report) =>
    Object.values(report.dialed.peer).every((url) => url?.startsWith('https:') === true),
  );
});

test('binnacle ctl reads its certificates from BINNACLE_TLS_DIR', async () => {
  const environment = { BINNACLE_TLS_DIR: cluster.member(0).directory.path };
  const endpoint = cluster.endpoints('https')[0] ?? '';
  const args = [
    'ctl',
    '--endpoints',
    endpoint,
    'get',
    'back',
    '--print-value-only',
    '--command-timeout',
    '2s',
  ];
  expect((await runBinnacle(args)).code).not.toBe(0);
  expect(await runBinnacle(args, environment)).toMatchObject({ code: 0, stdout: 'again\n' });
});

test('a cluster that is stopped under mutual and started under plain comes up without TLS', async () => {
  await Promise.all(cluster.members.map((member) => member.stop()));
  for (const { directory } of cluster.members) directory.update({ policy: PLAIN });
  for (const member of cluster.members) member.start();
  await cluster.untilFollowed(PLAIN);
  expect(await etcdctl(cluster.endpoints('http'), undefined, 'get', 'back')).toContain('again');
});
