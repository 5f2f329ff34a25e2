// One member's directory is rolled back while the other holder of a write is down. That member then
// has the only copy, and must neither be overwritten nor follow the new history.
import { cp, readFile, rename, rm, truncate, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { ETCD, MixedCluster, NOT_BUILT } from '../migration/mixed-cluster.ts';
import { databaseHas } from '../../support/damage.ts';
import { doctorFinding } from '../../support/doctor.ts';
import type { TestMember } from '../../support/member.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const SHORT_LOG = ['--snapshot-count=10', '--snapshot-catchup-entries=2'];
const STOPPED = "its data contradicts the cluster's history";

async function withClient<T>(member: TestMember, work: (client: Client) => Promise<T>): Promise<T> {
  const client = new Client({ endpoints: [member.clientUrl] });
  return work(client).finally(() => client.close());
}

const put = (member: TestMember, key: string, value: string) =>
  eventually(`a write to ${member.name}`, () => withClient(member, (one) => one.put(key, value)));
const balanceOn = (member: TestMember) =>
  eventually(`a read from ${member.name}`, () => withClient(member, (one) => one.get('balance')));
/** A defragmentation ends with a commit of everything that the member has applied. */
async function commitDatabase(member: TestMember): Promise<void> {
  await balanceOn(member);
  await withClient(member, (client) => client.maintenance.defragment(member.clientUrl));
}

const logOf = (member: TestMember): Promise<string> => readFile(member.logFile, 'utf8');

test.for([
  ['binnacle', 'a snapshot, after a compaction'],
  ['3.7', 'appends'],
  ['3.7', 'a snapshot'],
] as const)('the only copy survives a %s leader that sends %s', async ([other, how], { skip }) => {
  skip(other !== 'binnacle' && ETCD[other] === undefined, NOT_BUILT);
  const flags = how === 'appends' ? [] : SHORT_LOG;
  await using mixed = await MixedCluster.start(['binnacle', other, other], flags);
  const { cluster } = mixed;
  const holder = cluster.member(0);
  const absent = cluster.member(1);
  const victim = cluster.member(2);
  await Promise.all(cluster.members.map((member) => member.kill()));
  // The copy is from before an election, so the new history can use the same term.
  await cp(victim.dataDir, `${victim.dataDir}-old`, { recursive: true });
  for (const member of [holder, victim]) member.start();
  await put(holder, 'balance', 'ACKNOWLEDGED');
  await commitDatabase(holder);
  await Promise.all([holder.kill(), victim.kill()]);
  await rm(victim.dataDir, { recursive: true });
  await rename(`${victim.dataDir}-old`, victim.dataDir);

  for (const member of [absent, victim]) member.start();
  await put(absent, 'balance', 'REPLACEMENT');
  const revision = await withClient(absent, async (client) => {
    for (let i = 0; i < 30; i++) await client.put('filler', String(i));
    return (await client.put('filler', 'last')).header.revision;
  });
  if (how.includes('compaction')) await withClient(absent, (client) => client.compact(revision));

  for (const start of [1, 2]) {
    holder.start();
    await holder.ended();
    expect(holder.exitCode).toBe(1);
    expect((await logOf(holder)).split('\n').filter((line) => line.includes(STOPPED))).toHaveLength(
      start,
    );
  }
  if (other === 'binnacle')
    expect(await doctorFinding(cluster, 'diverged')).toMatch(/^m1 has stopped .* another history/);
  expect(databaseHas(holder.dataDir, 'REPLACEMENT')).toBe(false);
  expect(String((await balanceOn(absent)).value)).toBe('REPLACEMENT');
  expect(databaseHas(holder.dataDir, 'ACKNOWLEDGED')).toBe(true);
});

test('a member whose log has lost its end waits for the other holder of its writes', async () => {
  await using mixed = await MixedCluster.start(['binnacle', 'binnacle', 'binnacle']);
  const { cluster } = mixed;
  const holder = cluster.member(0);
  const absent = cluster.member(1);
  const victim = cluster.member(2);
  await absent.stop();
  await put(holder, 'balance', 'ACKNOWLEDGED');
  await commitDatabase(victim);
  await Promise.all([holder.kill(), victim.kill()]);
  const directory = join(victim.dataDir, 'member/wal');
  const log = join(
    directory,
    (await readdir(directory)).findLast((one) => one.endsWith('.wal'))!,
  );
  await truncate(log, (await readFile(log)).indexOf('ACKNOWLEDGED'));

  const from = (await logOf(victim)).length;
  for (const member of [absent, victim]) member.start();
  await expect
    .poll(async () => (await logOf(victim)).slice(from))
    .toMatch(/rejected MsgPreVote[^]*entries missing from the log/);
  holder.start();
  for (const member of cluster.members)
    expect(String((await balanceOn(member)).value)).toBe('ACKNOWLEDGED');
});
