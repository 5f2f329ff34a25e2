/** The rows of docs/design/failures.md, as faults of three members. */
import {
  FOLLOWER,
  LEADER,
  LOCAL,
  blockPeerPort,
  cut,
  freeze,
  hangDisk,
  signal,
  together,
  type Fault,
} from '../bench/failures/faults.ts';
import type { Place } from './outcomes.ts';

export interface Case {
  readonly name: string;
  readonly fault: Fault;
  /** The member that clients with three endpoints try first. */
  readonly victim: number;
  readonly seconds: number;
  /** The members whose process exits. */
  readonly down: readonly Place[];
}

/** Longer than the timeouts of the clients, and than the 7 seconds of the members. */
const LONG = 8;
/** Long enough for an election, and for a member to notice that it is cut off. */
const SHORT = 4;

function row(name: string, victim: number, seconds: number, fault: Fault, ...down: Place[]): Case {
  return { name, victim, seconds, fault, down };
}

const kill = (index: number): Fault => signal(index, 'SIGKILL');

export const CASES: readonly Case[] = [
  row('leader-stopped', LEADER, SHORT, signal(LEADER, 'SIGTERM'), 'leader'),
  row('follower-killed', FOLLOWER, SHORT, kill(FOLLOWER), 'follower'),
  row('leader-killed', LEADER, SHORT, kill(LEADER), 'leader'),
  row('link-cut', FOLLOWER, LONG, cut(LEADER, FOLLOWER)),
  row('cannot-accept', FOLLOWER, SHORT, blockPeerPort(FOLLOWER, 'INPUT')),
  row('cannot-connect', FOLLOWER, SHORT, blockPeerPort(FOLLOWER, 'OUTPUT')),
  row('follower-isolated', FOLLOWER, LONG, cut(FOLLOWER, LOCAL, LEADER)),
  row('leader-isolated', LEADER, LONG, cut(LEADER, LOCAL, FOLLOWER)),
  row('leader-off', LEADER, LONG, cut(LEADER, LOCAL, FOLLOWER, 'clients')),
  row('leader-frozen', LEADER, LONG, freeze(LEADER)),
  row('follower-disk', FOLLOWER, LONG, hangDisk(FOLLOWER)),
  row('leader-disk', LEADER, LONG, hangDisk(LEADER)),
  // Shorter than the clients' timeouts.
  row('quorum-paused', LOCAL, 2.5, together(freeze(LEADER), freeze(FOLLOWER))),
  row('quorum-lost', LOCAL, LONG, together(kill(LEADER), kill(FOLLOWER)), 'leader', 'follower'),
];
