// Raft's cost per proposal, for one member and for three, including the followers' work.
import type { Benchmarks, Operation } from '../../foundation/base/testing/benchmark.ts';
import { Entry } from '../../foundation/wire/gen/raft.ts';
import { Group } from './testing.ts';

const ENTRY = Entry.create({ data: new Uint8Array(320).fill(7) });
/** Applied entries kept in memory. */
const KEPT = 1000;
const CONTEXT = new Uint8Array(8);

/** Proposes a batch of `count` entries and runs until all members have applied them. */
function proposer(size: number, count: number): () => Operation {
  return () => {
    const group = new Group(size);
    const entries = Array.from({ length: count }, () => ENTRY);
    return () => {
      group.member(1n).propose(entries);
      group.settle();
      for (const { log } of group.replicas)
        if (log.lastIndex - log.firstIndex > 2 * KEPT) log.release(log.lastIndex - KEPT);
      return group;
    };
  };
}

export const benchmarks: Benchmarks = {
  'raft: commit an entry, one member': { start: proposer(1, 1) },
  'raft: commit an entry of 32 together, one member': {
    operationsPerCall: 32,
    calls: 200,
    start: proposer(1, 32),
  },
  'raft: commit an entry, three members': { calls: 500, start: proposer(3, 1) },
  'raft: commit an entry of 32 together, three members': {
    operationsPerCall: 32,
    calls: 200,
    start: proposer(3, 32),
  },
  'raft: a ReadIndex, three members': {
    calls: 500,
    start: () => {
      const group = new Group(3);
      return () => {
        group.member(1n).read(CONTEXT);
        group.settle();
        return group;
      };
    },
  },
  'raft: a heartbeat, three members': {
    calls: 500,
    start: () => {
      const group = new Group(3);
      return () => {
        group.member(1n).tick();
        group.settle();
        return group;
      };
    },
  },
};
