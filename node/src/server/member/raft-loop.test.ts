// The order in which a Ready is handled, especially which messages are sent before the disk write.
import { describe, expect, test } from 'vitest';
import { MessageType, Message, Snapshot, type Entry } from '../../wire/gen/raft.ts';
import type { RawNode, Ready } from '../../raft/index.ts';
import { RaftLoop } from './raft-loop.ts';

const entry = (index: number): Entry => ({ type: 0, term: 1, index, data: new Uint8Array(0) });

function ready(fields: Partial<Ready>): Ready {
  return {
    softState: undefined,
    hardState: undefined,
    snapshot: undefined,
    readStates: [],
    entries: [],
    committedEntries: [],
    messages: [],
    mustSync: false,
    ...fields,
  };
}

/** Runs the loop over `readies`. The test controls when each log write finishes. */
const setUp = (...readies: Ready[]) => setUpLoop(readies, false);

const MANY_CLIENTS = { hasConcurrentWriters: () => true, isAwaited: () => true };
const NO_CLIENTS = { hasConcurrentWriters: () => false, isAwaited: () => false };

function setUpLoop(readies: Ready[], isBootstrapping: boolean, clients = MANY_CLIENTS) {
  const happened: string[] = [];
  const pending: (() => void)[] = [];
  const deferred: (() => void)[] = [];
  const note = (what: string) => void happened.push(what);
  const onDisk = (what: string): Promise<void> => {
    note(`${what}…`);
    return new Promise((resolve) => {
      pending.push(() => {
        note(what);
        resolve();
      });
    });
  };
  const node = {
    hasReady: () => readies.length > 0,
    ready: () => readies.shift(),
    advance: (_: Ready, isApplying: boolean) => note(isApplying ? 'advance, applying' : 'advance'),
    applied: () => note('told raft of it'),
  };
  const loop = new RaftLoop({
    node: node as unknown as RawNode, // the loop uses only these fields
    isBootstrapping,
    log: {
      save: (_state, _entries, _mustSync, mayBlock) => onDisk(mayBlock ? 'saved alone' : 'saved'),
      saveSnapshot: () => onDisk('snapshot record saved'),
      applySnapshot: () => note('log replaced'),
      append: () => note('appended'),
    },
    transport: () => ({
      send: (messages) => {
        if (messages.length > 0) note(`sent ${messages.map((one) => one.index).join()}`);
      },
      flush: () => note('flushed'),
    }),
    ...clients,
    applyEntries: (entries) => {
      if (entries.length > 0) note(`applied ${entries.map((one) => one.index).join()}`);
      if (entries.length === 3) return Promise.reject(new Error('damaged'));
      return entries.length === 2 ? onDisk('committed') : undefined;
    },
    installSnapshot: () => onDisk('installed'),
    sendSnapshot: (message) => note(`sent snapshot to ${message.to}`),
    syncs: { syncStarted() {}, syncFinished() {} },
    onHeartbeats: (count) => note(`${count} heartbeats`),
    onReadState: (_, index) => note(`read state ${index}`),
    onLeader: (leader, role) => note(`${role} of ${leader}`),
    onAdvanced: () => {},
    gather: () => {},
    clock: { soon: (callback) => deferred.push(callback) },
    onFatal: (error) => note(`fatal ${String(error)}`),
  });
  const turn = async () => {
    for (const run of deferred.splice(0)) run();
    for (let i = 0; i < 20; i++) await Promise.resolve();
  };
  const finishWrites = async () => {
    for (const finish of pending.splice(0)) finish();
    await turn();
  };
  return { loop, happened, turn, finishWrites };
}

const message = (index: number, fields: Partial<Message> = {}): Message =>
  Message.create({ type: MessageType.MsgApp, to: 2n, index, ...fields });
const work = { entries: [entry(7)], committedEntries: [entry(6)], mustSync: true };

describe('the ready loop', () => {
  test('applies bootstrap entries after they are on disk, and later entries while they are written', async () => {
    const initial = { entries: [entry(1)], committedEntries: [entry(1)], mustSync: true };
    const { loop, happened, turn, finishWrites } = setUpLoop([ready(initial), ready(work)], true);
    loop.wake();
    await turn();
    expect(happened).toEqual(['saved…']);
    await finishWrites();
    expect(happened.slice(1)).toEqual([
      'saved',
      'applied 1',
      'appended',
      'advance',
      'saved…',
      'applied 6',
    ]);
  });

  test('keeps writing and sending during a slow apply, and notifies raft when it finishes', async () => {
    const long = ready({ committedEntries: [entry(4), entry(5)] });
    const { loop, happened, turn, finishWrites } = setUp(long, ready({ messages: [message(7)] }));
    loop.wake();
    await turn();
    expect(happened).toEqual([
      ...['applied 4,5', 'committed…', 'appended', 'advance, applying'],
      ...['appended', 'sent 7', 'advance'],
    ]);
    await finishWrites();
    await loop.idle();
    expect(happened.slice(7)).toEqual(['committed', 'told raft of it']);
  });

  test('on a leader sends before its entries are on disk', async () => {
    const softState = { leader: 1n, role: 'leader' as const };
    const { loop, happened, turn, finishWrites } = setUp(
      ready({ ...work, softState, messages: [message(7)] }),
    );
    loop.wake();
    await turn();
    expect(happened).toEqual(['leader of 1', 'sent 7', 'saved…', 'applied 6']);
    await finishWrites();
    expect(happened.slice(4)).toEqual(['saved', 'appended', 'advance']);
  });

  test('on a follower acknowledges only what is on disk', async () => {
    const response = message(7, { type: MessageType.MsgAppResp });
    const { loop, happened, turn, finishWrites } = setUp(ready({ ...work, messages: [response] }));
    loop.wake();
    await turn();
    expect(happened).toEqual(['saved…', 'applied 6']);
    await finishWrites();
    expect(happened.slice(2)).toEqual(['saved', 'appended', 'sent 7', 'advance']);
  });

  test('installs a snapshot once its record and the hard state are on disk, and keeps running meanwhile', async () => {
    const snapshot = Snapshot.create({
      metadata: { confState: undefined, index: 9, term: 2 },
    });
    const hardState = { term: 2, vote: 0n, commit: 9 };
    const response = message(9, { type: MessageType.MsgAppResp });
    const { loop, happened, turn, finishWrites } = setUp(
      ready({ snapshot, hardState, messages: [response] }),
      ready({ messages: [message(10, { type: MessageType.MsgHeartbeatResp })] }),
    );
    loop.wake();
    await turn();
    expect(happened).toEqual(['snapshot record saved…']);
    await finishWrites();
    expect(happened.slice(1)).toEqual(['snapshot record saved', 'saved…']);
    await finishWrites();
    expect(happened.slice(3)).toEqual([
      'saved',
      'log replaced',
      'appended',
      'sent 9',
      'advance',
      'installed…',
      'appended',
      'sent 10',
      'advance',
    ]);
    loop.stop();
    const idle = loop.idle().then(() => happened.push('idle'));
    await turn();
    await finishWrites();
    await idle;
    expect(happened.slice(12)).toEqual(['installed', 'idle']);
  });

  test('a timer schedules the loop only if raft has work', async () => {
    const readies: Ready[] = [];
    const { loop, happened, turn } = setUpLoop(readies, false);
    loop.wakeIfReady();
    readies.push(ready({}));
    await turn();
    expect(happened).toEqual([]);
    loop.wakeIfReady();
    await turn();
    expect(happened).toEqual(['appended', 'advance']);
  });

  test('sends only the last append response and sends it first, every rejection, and snapshots separately', async () => {
    const respond = (index: number, reject = false) =>
      message(index, { type: MessageType.MsgAppResp, reject });
    const messages = [
      respond(1),
      respond(2, true),
      message(3, { type: MessageType.MsgSnap, to: 5n }),
      message(4),
      respond(5),
    ];
    const { loop, happened, turn } = setUp(ready({ messages }));
    loop.wake();
    await turn();
    expect(happened).toEqual(['appended', 'sent snapshot to 5', 'sent 5,2,4', 'advance']);
  });

  test('skips a redundant response to a commit index update, and responds to the next probe', async () => {
    const respond = (index: number, more?: Partial<Message>) =>
      message(index, { type: MessageType.MsgAppResp, to: 2n, ...more });
    const committing = (...messages: Message[]) =>
      ready({ committedEntries: [entry(6)], messages });
    const sent: string[] = [];
    for (const next of [
      [ready({ messages: [respond(7)] }), committing(respond(7))],
      [
        ready({ messages: [respond(7)] }),
        committing(respond(7)),
        ready({ messages: [respond(7)] }),
      ],
      [ready({ messages: [respond(7)] }), committing(respond(8))],
      [ready({ messages: [respond(7)] }), committing(respond(7, { to: 3n }))],
      [ready({ messages: [respond(7)] }), committing(respond(7, { term: 9 }))],
      [ready({ messages: [respond(7)] }), committing(respond(7, { reject: true }))],
    ]) {
      const { loop, happened, turn } = setUp(...next);
      loop.wake();
      await turn();
      sent.push(happened.filter((what) => what.startsWith('sent')).join(', '));
    }
    expect(sent).toEqual([
      'sent 7',
      'sent 7, sent 7',
      'sent 7, sent 8',
      'sent 7, sent 7',
      'sent 7, sent 7',
      'sent 7, sent 7',
    ]);
  });

  test('on a leader flushes its messages before a blocking write', async () => {
    const softState = { leader: 1n, role: 'leader' as const };
    const alone = { entries: [entry(7)], mustSync: true, softState, messages: [message(7)] };
    const { loop, happened, turn } = setUpLoop([ready(alone)], false, NO_CLIENTS);
    loop.wake();
    await turn();
    expect(happened).toEqual(['leader of 1', 'sent 7', 'flushed', 'saved alone…']);
  });

  test('blocks on the disk only if no other client needs serving', async () => {
    const one = { entries: [entry(7)], mustSync: true };
    const two = { ...one, entries: [entry(7), entry(8)] };
    const awaited = { hasConcurrentWriters: () => false, isAwaited: () => true };
    const first = async (fields: Partial<Ready>, clients: typeof NO_CLIENTS) => {
      const { loop, happened, turn } = setUpLoop([ready(fields)], false, clients);
      loop.wake();
      await turn();
      return happened.find((what) => what.startsWith('saved'));
    };
    expect(await first(one, awaited)).toBe('saved alone…');
    expect(await first(one, MANY_CLIENTS)).toBe('saved…');
    expect(await first(two, NO_CLIENTS)).toBe('saved…');
    // The entries applied with it produce a response or an event that should not be delayed.
    expect(await first(work, awaited)).toBe('saved…');
    expect(await first(work, NO_CLIENTS)).toBe('saved alone…');
  });

  test('batches what arrives during a write into the next Ready', async () => {
    const { loop, happened, turn, finishWrites } = setUp(
      ready({ ...work, readStates: [{ index: 3, context: new Uint8Array(8) }] }),
      ready({ committedEntries: [entry(7)] }),
    );
    loop.wake();
    loop.wake();
    await turn();
    loop.wake();
    await turn();
    expect(happened).toEqual(['read state 3', 'saved…', 'applied 6']);
    await finishWrites();
    expect(happened.slice(3)).toEqual([
      'saved',
      'appended',
      'advance',
      'applied 7',
      'appended',
      'advance',
    ]);
  });

  test('reports an apply that fails during a log write as fatal, not as unhandled', async () => {
    const { loop, happened, turn, finishWrites } = setUp(
      ready({ ...work, committedEntries: [entry(1), entry(2), entry(3)] }),
    );
    loop.wake();
    await turn();
    await new Promise((resolve) => setImmediate(resolve));
    await finishWrites();
    expect(happened.at(-1)).toContain('damaged');
  });

  test('handles nothing after stopping', async () => {
    const { loop, happened, turn } = setUp(ready({ committedEntries: [entry(1)] }));
    loop.wake();
    loop.stop();
    await turn();
    expect(happened).toEqual([]);
  });
});
