// Rules for the history check: a member never follows a history that contradicts its own.
import { describe, expect, test } from 'vitest';
import { jsonFromMembers } from '../../../node/src/store/apply/index.ts';
import { crc32c } from '../../../node/src/foundation/base/index.ts';
import { DATABASE } from '../cluster/host.ts';
import { follower, grants, offerSnapshot, started } from './roles.ts';
import { A, append, B, EMPTY, only, put } from './script.ts';
import type { Subject } from './subject.ts';

const LANDMARKS = '/data/member/history';

const landmark = (key: string): number[] => [5, 2, crc32c(0, put(key).data!)];

/** A follower that has a put of x at index 5 in its database. */
async function withData(): Promise<Subject> {
  const subject = await follower([put('x')]);
  await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 5 });
  await subject.result(subject.member.commitBackend());
  return subject;
}

function serve(subject: Subject, ...landmarks: number[][]): void {
  subject.http = (_, path) =>
    path.startsWith('/binnacle/history') ? JSON.stringify(landmarks) : undefined;
}

describe.each([
  ['the same', landmark('x'), true],
  ['another checksum', landmark('other'), false],
  ['another term', [5, 3], false],
  ['a later term at an earlier index', [4, 3], false],
  ['another origin', [0, 0, 1], false],
])("a peer's landmark with %s", (_, theirs, isAccepted) => {
  test.each(['a restart', 'two election timeouts'])('is compared after %s', async (event) => {
    const subject = await withData();
    serve(subject, theirs);
    await (event === 'a restart' ? subject.restart() : subject.forMs(2_100));
    expect(await grants(subject, B, 4, [9, 3])).toBe(isAccepted);
    await subject.deliver(A, 'MsgApp', append(5, [5, 2], [EMPTY]));
    expect(subject.stored.lastIndex).toBe(isAccepted ? 6 : 5);
  });

  test("is compared before a snapshot, even the current leader's", async () => {
    const subject = await withData();
    serve(subject, theirs);
    const snapshot = await offerSnapshot(subject, 2, [put('x'), put('y')]);
    await subject.deliver(A, 'MsgSnap', snapshot, 100);
    expect(subject.member.store.revision).toBe(isAccepted ? 3 : 2);
    subject.powerOff();
    expect(subject.disk.has('/data/member/snap/0000000000000006.snap.db')).toBe(false);
  });
});

test('each term leaves landmarks, which survive a power failure', async () => {
  const subject = await withData();
  await subject.deliver(A, 'MsgApp', append(2, [5, 2], [put('y'), put('z')], 7));
  await subject.deliver(B, 'MsgApp', append(3, [7, 2], [EMPTY, put('x'), put('y')], 10), 100);
  await subject.result(subject.member.commitBackend());
  await subject.restart();
  const checksum = landmark('x')[2];
  expect(subject.member.history.landmarks()).toEqual(
    expect.arrayContaining([
      { index: 5, term: 2, checksum },
      { index: 7, term: 2, checksum: undefined },
      { index: 8, term: 3, checksum: 0 },
      { index: 9, term: 3, checksum },
    ]),
  );
});

describe('an append is ignored', () => {
  test.each([
    ['follows another term at a committed index', append(4, [5, 3], [EMPTY])],
    ['follows another term below the commit index', append(4, [4, 3], [])],
    ['has another term at a committed index', append(3, [4, 2], [put('x'), EMPTY])],
    ['has other content at a committed index', append(2, [4, 2], [put('other'), EMPTY])],
    ['has other content at an uncommitted index', append(2, [5, 2], [put('other'), EMPTY])],
  ])('if it %s', async (_, fields) => {
    const subject = await withData();
    await subject.deliver(A, 'MsgApp', append(2, [5, 2], [put('y')]));
    expect(await subject.deliver(A, 'MsgApp', fields)).toEqual([]);
    expect(subject.stored).toMatchObject({ term: 2, lastIndex: 6 });
  });
});

test('so is a snapshot with an earlier term after a committed entry', async () => {
  const subject = await withData();
  await subject.deliver(A, 'MsgApp', append(3, [5, 2], [EMPTY], 6));
  serve(subject);
  const snapshot = await offerSnapshot(subject, 2, [put('x'), put('y'), put('z')]);
  await subject.deliver(A, 'MsgSnap', { ...snapshot, term: 3 }, 100);
  expect(subject.member.store.revision).toBe(2);
});

test("a peer's landmark is compared with an uncommitted entry too", async () => {
  const subject = await follower([put('x')]);
  serve(subject, landmark('other'));
  await subject.forMs(2_100);
  await subject.deliver(A, 'MsgApp', append(2, [5, 2], [], 5));
  expect(subject.commitIndex).toBe(4);
});

test("a snapshot brings its sender's landmarks", async () => {
  const subject = await follower();
  serve(subject, landmark('x'));
  await subject.deliver(A, 'MsgSnap', await offerSnapshot(subject, 2, [put('x'), put('y')]), 100);
  const [index, term, checksum] = landmark('x');
  expect(subject.member.history.landmarks()).toContainEqual({ index, term, checksum });
});

test('messages from other members than the leader do not postpone a comparison', async () => {
  const subject = await withData();
  serve(subject, landmark('other'));
  for (let at = 0; at < 25; at++) await subject.deliver(B, 'MsgPreVote', { term: 3 }, 100);
  expect(await grants(subject, B, 4, [9, 3])).toBe(false);
});

test('a member exits once a contradicting peer has led for three election timeouts', async () => {
  const subject = await withData();
  serve(subject, landmark('other'));
  await subject.restart();
  const heartbeat = (spanMs: number) => subject.deliver(A, 'MsgHeartbeat', { term: 2 }, spanMs);
  for (let at = 0; at < 6; at++) expect(only(await heartbeat(500), 'MsgHeartbeatResp')).toEqual([]);
  await subject.forMs(100);
  await expect(heartbeat(100)).rejects.toThrow("contradicts the cluster's history");
  expect(subject.stored.paths).toContain('data/member/diverged');
});

describe('a member whose database is ahead of its log', () => {
  async function ahead(): Promise<Subject> {
    const donor = await withData();
    await donor.deliver(A, 'MsgApp', append(2, [5, 2], [put('y')], 6));
    await donor.result(donor.member.commitBackend());
    const subject = await follower();
    subject.powerOff();
    subject.disk.setContent(DATABASE, donor.disk.contentOf(DATABASE));
    subject.disk.setContent(LANDMARKS, donor.disk.contentOf(LANDMARKS));
    return subject.start();
  }

  test('takes no entries that contradict it', async () => {
    const subject = await ahead();
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY]));
    expect(subject.stored.lastIndex).toBe(4);
  });

  test('exits if a resent entry has other content than the one that it applied', async () => {
    const subject = await ahead();
    const resent = subject.deliver(A, 'MsgApp', append(2, [4, 2], [put('other')], 5), 100);
    await expect(resent).rejects.toThrow('the log contradicts the database');
  });

  test('installs no snapshot that is older than it', async () => {
    const subject = await ahead();
    serve(subject);
    await subject.deliver(A, 'MsgSnap', await offerSnapshot(subject, 2, [put('x')]), 100);
    expect(subject.member.store.revision).toBe(3);
    expect(subject.stored.snapshotIndex).toBe(0);
  });

  test("exits if the cluster's read index stays below it", async () => {
    const subject = await ahead();
    const respond = async (): Promise<void> => {
      for (let at = 0; at < 60; at++) {
        const sent = await subject.deliver(A, 'MsgHeartbeat', { term: 2 }, 100);
        for (const { entries } of only(sent, 'MsgReadIndex'))
          subject.post(A, 'MsgReadIndexResp', { term: 2, index: 5, entries });
      }
    };
    await expect(respond()).rejects.toThrow('has committed only 5 entries');
  });
});

test.each([
  [[], 4],
  [['http://self:2379'], 3],
])('a restored member asks etcd whether it has run before (client URLs %j)', async (urls, last) => {
  // Like a restore, this leaves a snapshot of the bootstrap entries.
  const subject = await started({ flags: { 'snapshot-count': '1' } });
  await subject.forMs(200);
  const members = subject.member.membership.list().map((one) => ({ ...one, clientUrls: urls }));
  subject.http = (_, path) => (path === '/members' ? jsonFromMembers(members) : undefined);
  await subject.restart();
  await subject.deliver(A, 'MsgApp', append(2, [3, 1], [EMPTY]));
  expect(subject.stored.lastIndex).toBe(last);
});
