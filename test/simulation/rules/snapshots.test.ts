// Rules for sending, receiving and storing snapshots.
import { describe, expect, test } from 'vitest';
import { formatId, textFromUtf8 } from '../../../node/src/foundation/base/index.ts';
import type { DiskImage } from '../disk/sim-disk.ts';
import { acknowledgementsIn, follower, leader, offerSnapshot, started, write } from './roles.ts';
import {
  A,
  add,
  B,
  C,
  campaignsIn,
  carrying,
  EMPTY,
  entriesIn,
  only,
  put,
  remove,
  SELF,
} from './script.ts';
import { storedIn } from './stored.ts';
import type { Subject } from './subject.ts';

const SHORT_LOG = { flags: { 'snapshot-count': '10', 'snapshot-catchup-entries': '2' } };
const INSTALL_MS = 80;

/** A leader that is sending a snapshot at index 34 to B. */
async function sending(): Promise<Subject> {
  const subject = await leader([A], SHORT_LOG);
  await write(subject, 30);
  await subject.forMs();
  const { index } = only(subject.sent, 'MsgApp', B).at(-1)!;
  await subject.deliver(B, 'MsgAppResp', {
    term: 2,
    reject: true,
    index,
    rejectHint: 4,
    logTerm: 2,
  });
  await subject.deliver(B, 'MsgHeartbeatResp', { term: 2 });
  return subject;
}

describe('a sent snapshot', () => {
  test('describes its database, and has the v2 membership', async () => {
    const subject = await sending();
    const { snapshot } = only(subject.sent, 'MsgSnap', B)[0]!;
    expect(snapshot!.metadata).toMatchObject({ index: 34, term: 2 });
    expect(new Set(snapshot!.metadata!.confState!.voters)).toEqual(new Set([SELF, A, B]));
    expect(textFromUtf8(snapshot!.data)).toContain(`/0/members/${formatId(B)}`);
    const receiver = await started({ name: 'b' });
    const database = ReadableStream.from(subject.transfers[0]!.database);
    await receiver.result(receiver.member.snapshots.receive(34, database));
    await receiver.deliver(SELF, 'MsgSnap', { term: 2, snapshot }, INSTALL_MS);
    expect(receiver.member.store.revision).toBe(31);
  });

  test('pauses appends, and its delivery is not an acknowledgement', async () => {
    const subject = await sending();
    subject.post(A, 'MsgProp', carrying(put('x')));
    const during = await subject.deliver(B, 'MsgHeartbeatResp', { term: 2 }, 300);
    expect(only(during, 'MsgApp', B)).toEqual([]);
    expect(subject.transfers).toHaveLength(1);
    subject.transfers[0]!.finish(true);
    expect((await subject.next('MsgHeartbeat', B)).commit).toBe(4);
    const after = await subject.deliver(B, 'MsgAppResp', { term: 2, index: 34 });
    expect(entriesIn(after, B)).toMatchObject([{ index: 35 }]);
  });
});

describe('a received snapshot', () => {
  test('below the commit index is ignored', async () => {
    const subject = await follower([put('x'), put('y')]);
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 6 });
    const sent = await subject.deliver(
      A,
      'MsgSnap',
      await offerSnapshot(subject, 2, [put('x')]),
      INSTALL_MS,
    );
    expect(acknowledgementsIn(sent)).toMatchObject([{ index: 6 }]);
    expect(subject.member.store.revision).toBe(3);
    expect(subject.stored.snapshotIndex).toBe(0);
  });

  test('within the log only commits', async () => {
    const subject = await follower([put('x'), put('y')]);
    await subject.deliver(A, 'MsgSnap', await offerSnapshot(subject, 2, [put('x')]), INSTALL_MS);
    expect(subject.commitIndex).toBe(5);
    expect(subject.stored.snapshotIndex).toBe(0);
    expect(await subject.next('MsgPreVote')).toMatchObject({ index: 6 });
  });

  test('otherwise replaces the log and the members', async () => {
    const subject = await follower([put('x'), put('y'), put('z')]);
    await subject.deliver(
      B,
      'MsgSnap',
      await offerSnapshot(subject, 3, [EMPTY, add('c')]),
      INSTALL_MS,
    );
    expect(await subject.next('MsgPreVote', C)).toMatchObject({ index: 6, logTerm: 3 });
    await subject.restart();
    expect(await subject.next('MsgPreVote', C)).toMatchObject({ index: 6, logTerm: 3 });
  });

  test('is not followed by an older membership change', async () => {
    const subject = await follower([add('c')]);
    const snapshot = await offerSnapshot(subject, 2, [add('c'), remove(C)]);
    subject.post(A, 'MsgHeartbeat', { term: 2, commit: 5 });
    const sent = await subject.deliver(A, 'MsgSnap', snapshot, 2_500);
    expect(new Set(campaignsIn(sent).map(({ to }) => to))).toEqual(new Set([A, B]));
  });
});

describe('snapshots on disk', () => {
  test('a received one survives a power failure at any point after its acknowledgement', async () => {
    const subject = await follower();
    const snapshot = await offerSnapshot(subject, 2, [put('x'), put('y')]);
    const acknowledgement = () => acknowledgementsIn(subject.sent).find(({ index }) => index === 6);
    const moments: [DiskImage, boolean][] = [];
    subject.disk.observe(() =>
      moments.push([subject.disk.image(), acknowledgement() !== undefined]),
    );
    await subject.deliver(A, 'MsgSnap', snapshot, INSTALL_MS);
    subject.disk.observe(() => {});
    expect(acknowledgement()?.stored()).toMatchObject({ snapshotIndex: 6, commit: 6 });
    expect(subject.stored.paths.filter((path) => path.endsWith('6.snap'))).toHaveLength(1);
    for (const [image, isAcknowledged] of moments) {
      await subject.restart(image);
      expect(isAcknowledged ? [3] : [1, 3]).toContain(subject.member.store.revision);
    }
  });

  test('a local one is recorded only once the database covers it', async () => {
    const subject = await leader([A], SHORT_LOG);
    const images: DiskImage[] = [];
    subject.disk.observe(() => images.push(subject.disk.image()));
    await write(subject, 30);
    const first = images.find((image) => storedIn(image).snapshotIndex > 0)!;
    await subject.restart(first);
    expect(subject.member.store.revision).toBeGreaterThanOrEqual(storedIn(first).snapshotIndex - 3);
  });
});
