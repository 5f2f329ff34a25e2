// A follower's Ready loop with real raft, while snapshots from the leader are installed.
import { beforeEach, describe, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../base/index.ts';
import { MemoryStorage, RawNode } from '../../raft/index.ts';
import { ConfState, Message, MessageType, Snapshot, type Entry } from '../../wire/gen/raft.ts';
import { RaftLoop } from './raft-loop.ts';

const confState = ConfState.create({ voters: [1n, 2n, 3n] });
const snapshotAt = (index: number): Snapshot =>
  Snapshot.create({ metadata: { confState, index, term: 1 } });
const entry = (index: number): Entry => ({ type: 0, term: 1, index, data: new Uint8Array(0) });

let node: RawNode;
let loop: RaftLoop;
let sent: string[];
let state: string[];
let finishInstalling: () => void;
/** How many times the loop yielded. */
let turns: number;

const settle = async () => {
  for (let i = 0; i < 1000; i++) await Promise.resolve();
};

async function receive(type: number, fields: Partial<Message>): Promise<void> {
  node.step(Message.create({ type, from: 2n, to: 1n, term: 1, ...fields }));
  loop.wake();
  await settle();
}

/** Entries from `first` to `last`, all of them committed. */
const append = (first: number, last: number): Promise<void> => {
  const entries = [];
  for (let index = first; index <= last; index++) entries.push(entry(index));
  const { MsgApp } = MessageType;
  return receive(MsgApp, { index: first - 1, logTerm: 1, entries, commit: last });
};

beforeEach(() => {
  const storage = MemoryStorage.from({
    snapshot: Snapshot.create({ metadata: { confState, index: 0, term: 0 } }),
  });
  node = new RawNode({
    id: 1n,
    electionTicks: 10,
    heartbeatTicks: 1,
    storage,
    applied: 0,
    maxSizePerMessage: 1024,
    maxCommittedSizePerReady: 1024,
    maxUncommittedEntriesSize: 0,
    maxInflightMessages: 16,
    maxInflightBytes: 0,
    checkQuorum: true,
    preVote: true,
    random: { uint32: () => 0 },
    logger: SILENT_LOGGER,
    readOnlyOption: 'safe',
  });
  sent = [];
  state = [];
  turns = 0;
  loop = new RaftLoop({
    node,
    isBootstrapping: false,
    log: {
      save: async () => {},
      saveSnapshot: async () => {},
      applySnapshot: (snapshot) => void storage.applySnapshot(snapshot),
      append: (entries) => storage.append(entries),
    },
    transport: () => ({
      send: (messages) => {
        for (const { type, index } of messages) {
          if (type === MessageType.MsgHeartbeatResp) sent.push('heartbeat');
          if (type === MessageType.MsgAppResp) sent.push(`has ${index}`);
        }
      },
      flush: () => {},
    }),
    hasConcurrentWriters: () => false,
    isAwaited: () => false,
    applyEntries: (entries) => {
      for (const { index } of entries) state.push(`entry ${index}`);
      return undefined;
    },
    installSnapshot: async (snapshot) => {
      state.push(`snapshot ${snapshot.metadata?.index}…`);
      await new Promise<void>((resolve) => (finishInstalling = resolve));
      state.push(`snapshot ${snapshot.metadata?.index}`);
    },
    sendSnapshot: () => {},
    syncs: { syncStarted() {}, syncFinished() {} },
    onHeartbeats: () => {},
    onReadState: () => {},
    onLeader: () => {},
    onAdvanced: () => {},
    gather: () => {},
    clock: {
      soon: (callback) => {
        turns++;
        void Promise.resolve().then(callback);
      },
    },
    onFatal: (error) => state.push(`fatal ${String(error)}`),
  });
});

describe('while a snapshot is installed', () => {
  test('the follower keeps responding, and applies newly committed entries afterwards in order', async () => {
    await receive(MessageType.MsgSnap, { snapshot: snapshotAt(9) });
    await receive(MessageType.MsgHeartbeat, { commit: 9 });
    await append(10, 11);
    await append(12, 12);
    expect(sent).toEqual(['has 9', 'heartbeat', 'has 11', 'has 12']);
    expect(state).toEqual(['snapshot 9…']);
    finishInstalling();
    await settle();
    expect(state.slice(1)).toEqual(['snapshot 9', 'entry 10', 'entry 11', 'entry 12']);
  });

  test('a large backlog is applied in chunks, so that the leader’s messages are still processed', async () => {
    await receive(MessageType.MsgSnap, { snapshot: snapshotAt(9) });
    await append(10, 2000);
    turns = 0;
    finishInstalling();
    await settle();
    expect(state.at(-1)).toBe('entry 2000');
    expect(turns).toBeGreaterThan(5);
  });

  test('a second snapshot waits for it and replaces the entries in between', async () => {
    await receive(MessageType.MsgSnap, { snapshot: snapshotAt(9) });
    await append(10, 11);
    await receive(MessageType.MsgSnap, { snapshot: snapshotAt(20) });
    await append(21, 21);
    expect(sent).toEqual(['has 9', 'has 11', 'has 20', 'has 21']);
    finishInstalling();
    await settle();
    expect(state).toEqual(['snapshot 9…', 'snapshot 9', 'snapshot 20…']);
    finishInstalling();
    await settle();
    expect(state.slice(3)).toEqual(['snapshot 20', 'entry 21']);
  });
});
