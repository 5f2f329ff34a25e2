// Chooses the connections to close when a port has too many. An address does not identify a client,
// so it looks first for what a leak leaves behind: many connections that nobody uses. Old
// connections are kept, as etcd keeps them, and so are the very newest, which have yet to do their
// work.

/** `unused` has never sent a request, and `busy` has one in progress, such as a watch. */
export type Activity = 'unused' | 'idle' | 'busy';

export function activityOf(isUsed: boolean, openRequests: number): Activity {
  if (openRequests > 0) return 'busy';
  return isUsed ? 'idle' : 'unused';
}

export interface Candidate {
  /** The remote address, without the port. */
  readonly host: string;
  activity(): Activity;
}

/** Unused or idle connections are a leak if they are this part of all. */
const LEAK_PART = 1 / 4;
/** Of connections that are not part of such a leak, only this newest part can be closed. */
const NEWEST_PART = 1 / 8;
/** A new connection is kept until at least this many more have arrived. */
const SPARED = 32;

/** Returns between 1 and `count` of the connections, which are given oldest first. */
export function chooseVictims<T extends Candidate>(all: readonly T[], count: number): T[] {
  const unused = all.filter((one) => one.activity() === 'unused');
  const idle = all.filter((one) => one.activity() === 'idle');
  const isLeak = ({ length }: readonly T[]): boolean => length >= all.length * LEAK_PART;
  // A handshake takes several round trips, during which a flood brings many more than SPARED.
  if (isLeak(unused)) return beforeNewest(ofLargestHost(unused, unused), Infinity, count);
  if (isLeak(idle)) return beforeNewest(ofLargestHost(idle, idle), SPARED, count);
  const newest = all.slice(-Math.ceil(all.length * NEWEST_PART));
  return beforeNewest(ofLargestHost(newest, all), SPARED, count);
}

/** The candidates of the host that has the most of `counted`. All of them if no host has many. */
function ofLargestHost<T extends Candidate>(candidates: readonly T[], counted: readonly T[]) {
  const counts = new Map<string, number>();
  for (const { host } of counted) counts.set(host, (counts.get(host) ?? 0) + 1);
  const countOf = ({ host }: T): number => counts.get(host) ?? 0;
  const largest = candidates.reduce((most, one) => (countOf(one) > countOf(most) ? one : most));
  if (countOf(largest) <= SPARED) return candidates;
  return candidates.filter(({ host }) => host === largest.host);
}

/** The newest `count`, after sparing up to `spared` but at most half. */
function beforeNewest<T>(candidates: readonly T[], spared: number, count: number): T[] {
  const end = candidates.length - Math.min(spared, Math.floor(candidates.length / 2));
  return candidates.slice(Math.max(0, end - count), end);
}
