// Recoveries that start from an empty disk.
import { present, type Timer } from '../../../node/src/foundation/base/index.ts';
import type { Host } from '../cluster/host.ts';
import type { PreparedRecovery, Recovery } from './interrupt.ts';
import {
  SHORT_LOG,
  WRITES_BEYOND_LOG,
  addMember,
  followersOf,
  growTo,
  hasCaughtUp,
  setJoinFlags,
} from './members.ts';
import type { Trial } from './trial.ts';

/** The simulation adds members sooner than an operator can. */
const FLAGS = { 'strict-reconfig-check': 'false', 'backend-batch-interval': '20ms' };
/** Time for the database's next commit, so that its operations are interrupted too. */
const COMMIT_MS = 50;
/** Time to fetch the member list, which includes waiting for an unreachable peer. */
const TURN_MS = 8_000;
/** Time for the stale-disk check to query a peer again. */
const REPORT_MS = 1_500;
/** Each entry is sent and stored separately, so the member can stop with any earlier list. */
const ONE_ENTRY_AT_A_TIME = { appendBytes: 1, windowSlots: 1, writeBytes: 1 };

interface Shape {
  /** The number of members that bootstrap the cluster. */
  readonly members: number;
  /** Whether the member needs a snapshot, rather than the log from its first entry. */
  readonly needsSnapshot: boolean;
}

function startsEmpty(trial: Trial, host: Host): PreparedRecovery {
  let overAtMs = Infinity;
  return {
    host,
    begin: () => host.start(),
    isOver() {
      const { nowMs } = trial.scheduler;
      if (overAtMs === Infinity && hasCaughtUp(trial, host)) overAtMs = nowMs + COMMIT_MS;
      return nowMs >= overAtMs;
    },
  };
}

/** A voter is added to a cluster of `before` members. */
export function join({ members, needsSnapshot }: Shape, before: number): Recovery {
  return {
    members,
    hosts: before + 1,
    flags: { ...FLAGS, ...(needsSnapshot ? SHORT_LOG : {}) },
    ...(needsSnapshot ? {} : { limits: ONE_ENTRY_AT_A_TIME }),
    replacesCluster: false,
    async prepare(trial) {
      await growTo(trial, before);
      if (needsSnapshot) await trial.fill(WRITES_BEYOND_LOG);
      const host = present(trial.cluster.hosts.at(-1), 'there is a spare host');
      await addMember(trial, host);
      return startsEmpty(trial, host);
    },
  };
}

/**
 * One of three members loses its disk, and starts again under its ID. It has acknowledged writes that
 * only the leader still has.
 */
export function rejoin({ members, needsSnapshot }: Shape, emptied: 'first' | 'last'): Recovery {
  return {
    members,
    hosts: 3,
    flags: { ...FLAGS, ...(needsSnapshot ? SHORT_LOG : {}) },
    ...(needsSnapshot ? {} : { limits: ONE_ENTRY_AT_A_TIME }),
    replacesCluster: false,
    async prepare(trial) {
      await growTo(trial, 3);
      if (needsSnapshot) await trial.fill(WRITES_BEYOND_LOG);
      const host = trial.cluster.host(emptied === 'first' ? 'm0' : 'm2');
      await makeFollower(trial, host);
      const peer = followersOf(trial).find((one) => one !== host);
      const laggingPeer = present(peer, 'there are two followers');
      const { leader } = trial;
      trial.isolate([laggingPeer]);
      await trial.fill(3);
      host.kill('power');
      host.disk.wipe();
      trial.forgot(host);
      setJoinFlags(trial, host);
      return meetingPeersInTurn(trial, startsEmpty(trial, host), leader, laggingPeer);
    },
  };
}

/**
 * The member reaches the leader, then the lagging peer, and then the leader again. Its stale-disk
 * check therefore ends long before its log is restored, and the lagging peer stays behind.
 */
function meetingPeersInTurn(
  trial: Trial,
  rejoining: PreparedRecovery,
  leader: Host,
  laggingPeer: Host,
): PreparedRecovery {
  const isolateAfter = (delayMs: number, host: Host): Timer =>
    trial.scheduler.after(delayMs, () => {
      trial.cluster.network.mendAll();
      trial.isolate([host]);
    });
  const timers = [isolateAfter(TURN_MS, leader), isolateAfter(TURN_MS + REPORT_MS, laggingPeer)];
  return {
    ...rejoining,
    laggingPeer,
    onInterrupted() {
      for (const timer of timers) timer.cancel();
      trial.cluster.network.mendAll();
    },
  };
}

async function makeFollower(trial: Trial, host: Host): Promise<void> {
  if (trial.leader !== host) return;
  host.kill('process');
  await trial.until('another member leads', () => trial.cluster.leader() !== undefined);
  await trial.startAll();
}
