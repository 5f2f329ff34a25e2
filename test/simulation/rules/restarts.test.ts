// Rules for the log on disk, and for starting from a disk that lacks something.
import { describe, expect, test } from 'vitest';
import { formatId } from '../../../node/src/foundation/base/index.ts';
import { DATABASE } from '../cluster/host.ts';
import { acknowledgementsIn, follower, grants, offerSnapshot, started } from './roles.ts';
import { A, add, append, B, C, campaignsIn, EMPTY, only, put, SELF } from './script.ts';
import type { Stored } from './stored.ts';
import type { Subject } from './subject.ts';

/** Makes the peers report this in the stale-disk check. Only A reports an acknowledgement. */
function report(subject: Subject, term: number, index: number, acknowledgedIndex?: number): void {
  subject.http = (peer, path) => {
    if (!path.startsWith('/binnacle/testimony/')) return undefined;
    const hasMatch = peer === A && acknowledgedIndex !== undefined;
    return JSON.stringify({
      from: formatId(peer),
      term,
      last: { term, index },
      voters: [SELF, A, B].map(formatId),
      appliedIndex: 4,
      mayBeCommitted: { term, index },
      commitIndex: 4,
      isElectable: true,
      acknowledged: hasMatch ? { term, index: acknowledgedIndex } : null,
      members: '[]',
    });
  };
}

/** A follower that has applied a put at index 5, and has it in its database. */
async function withData(): Promise<Subject> {
  const subject = await follower([put('x')]);
  await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 5 });
  await subject.result(subject.member.commitBackend());
  return subject;
}

describe('in the log files', () => {
  test.each([
    ['without', '1000', 0],
    ['across', '4', 5],
  ])(
    'a rewritten index voids later entries, %s a snapshot record',
    async (_, count, snapshotIndex) => {
      const tail = [put('w'), put('x'), put('y'), put('z')];
      const subject = await follower(tail, { flags: { 'snapshot-count': count } });
      await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 5 }, 80);
      expect(subject.stored.snapshotIndex).toBe(snapshotIndex);
      await subject.deliver(B, 'MsgApp', append(3, [5, 2], [EMPTY]));
      await subject.restart();
      expect(await subject.next('MsgPreVote')).toMatchObject({ index: 6, logTerm: 3 });
    },
  );

  test('the commit index goes out with the next entries', async () => {
    const subject = await withData();
    await subject.deliver(A, 'MsgApp', append(2, [5, 2], [put('y')], 5));
    expect(subject.stored.commit).toBe(5);
  });

  test('the commit index never exceeds the log, although the disk lags', async () => {
    const subject = await follower([], { flags: { 'snapshot-count': '3' } });
    const states: Stored[] = [];
    subject.disk.observe(() => states.push(subject.stored));
    subject.disk.delaySyncs(20);
    for (let index = 4; index < 24; index++)
      await subject.deliver(A, 'MsgApp', append(2, [index, 2], [put('x')], index + 1), 7);
    await subject.forMs(500);
    expect(subject.stored.lastIndex).toBe(24);
    for (const { commit, lastIndex } of states) expect(commit).toBeLessThanOrEqual(lastIndex);
  });
});

describe('at startup', () => {
  test('the database has the members, and nothing is applied twice', async () => {
    const subject = await follower([put('x'), add('c')]);
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 6 });
    await subject.result(subject.member.commitBackend());
    await subject.restart();
    await subject.next('MsgPreVote', C);
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 6 });
    expect(subject.member.raft().appliedIndex).toBe(6);
    expect(subject.member.store.revision).toBe(2);
  });

  test('a database that is ahead of the log limits votes until the log catches up', async () => {
    const subject = await follower();
    subject.powerOff();
    subject.disk.setContent(DATABASE, (await withData()).disk.contentOf(DATABASE));
    await subject.start();
    expect(campaignsIn(await subject.forMs(3_000))).toEqual([]);
    expect(await grants(subject, B, 3, [4, 2])).toBe(false);
    expect(await grants(subject, B, 4, [5, 3])).toBe(false);
    expect(await grants(subject, A, 5, [5, 2])).toBe(true);
    await subject.deliver(A, 'MsgApp', { ...append(2, [4, 2], [put('x')], 5), term: 5 });
    expect(subject.member.store.revision).toBe(2);
    expect(await subject.next('MsgPreVote')).toMatchObject({ index: 5 });
  });
});

describe('the stale-disk check', () => {
  test('keeps the member passive, and a 404 is no report', async () => {
    const subject = await started({ flags: { 'vouch-timeout': '0s' } });
    await grants(subject, A, 2, [3, 1]);
    await subject.deliver(A, 'MsgApp', append(2, [3, 1], [EMPTY]), 3_000);
    expect(subject.sent).toEqual([]);
  });

  test('rules out votes in the reported term, and for logs that end too early', async () => {
    const subject = await follower();
    report(subject, 5, 9);
    await subject.restart();
    expect(await grants(subject, B, 5, [9, 5])).toBe(false);
    expect(await grants(subject, B, 6, [8, 5])).toBe(false);
    expect(await grants(subject, B, 7, [9, 5])).toBe(true);
    expect(campaignsIn(await subject.forMs(3_000))).toEqual([]);
  });

  test('lets a heartbeat commit only what appends have proved', async () => {
    const subject = await follower([put('x')]);
    report(subject, 3, 5);
    await subject.restart();
    await subject.deliver(A, 'MsgHeartbeat', { term: 3, commit: 5 });
    expect(subject.member.leader).toBe(A);
    expect(subject.commitIndex).toBe(4);
  });
});

describe('lost entries and other histories', () => {
  test.each([
    ['a report', 6, 0],
    ['a heartbeat', undefined, 6],
  ])('%s that proves a loss ends the term', async (_, acknowledgedIndex, commit) => {
    const subject = await follower();
    report(subject, 2, 6, acknowledgedIndex);
    await subject.restart();
    // The member records the loss before it responds again.
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit }, 300);
    const sent = await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit });
    expect(only(sent, 'MsgAppResp', A)).toMatchObject([{ term: 3 }]);
  });

  test('so does a leader that never probes far enough back', async () => {
    const subject = await follower();
    report(subject, 2, 6);
    await subject.restart();
    for (let at = 0; at < 30; at++) await subject.deliver(A, 'MsgApp', append(2, [6, 2], []), 100);
    expect(subject.stored.term).toBe(3);
  });

  test.each([
    ['x', 6],
    ['other', 5],
  ])(
    'etcd has to resend a committed entry: with key %s, the log ends at %i',
    async (key, lastIndex) => {
      const subject = await withData();
      await subject.restart();
      const next = append(2, [5, 2], [put('y')]);
      const sent = await subject.deliver(A, 'MsgApp', next);
      expect(only(sent, 'MsgAppResp')).toMatchObject([{ reject: true, rejectHint: 4 }]);
      await subject.deliver(A, 'MsgApp', append(2, [4, 2], [put(key)]));
      await subject.deliver(A, 'MsgApp', next);
      expect(subject.stored.lastIndex).toBe(lastIndex);
    },
  );

  test('an append with the checksum of another entry is ignored', async () => {
    const subject = await withData();
    const context = Uint8Array.of(1, 2, 3, 4);
    const sent = await subject.deliver(B, 'MsgApp', { ...append(3, [5, 2], [EMPTY]), context });
    expect(acknowledgementsIn(sent)).toEqual([]);
    expect(subject.stored.lastIndex).toBe(5);
  });

  test.each([
    ['x', 3],
    ['other', 2],
  ])('a snapshot from etcd whose first key is %s leads to revision %i', async (key, revision) => {
    const subject = await withData();
    const snapshot = await offerSnapshot(subject, 2, [put(key), put('y')]);
    await subject.deliver(A, 'MsgSnap', snapshot, 100);
    expect(subject.member.store.revision).toBe(revision);
  });
});
