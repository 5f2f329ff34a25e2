// What must hold between the members, and between the present and the past of an execution.
import { assert } from '../../../node/src/foundation/base/index.ts';
import { Fingerprints } from './fingerprints.ts';
import type { MemberState } from './graph.ts';

/** What has ever been committed and in which term, and who has led each term. */
export interface Past {
  readonly number: number;
  readonly committed: readonly (readonly [name: string, term: number])[];
  readonly leaders: Readonly<Record<number, number>>;
  readonly next: Map<MemberState, Past>;
}

export class Invariants {
  private readonly pasts = new Map<string, Past>();
  private readonly comparedLogs = new Fingerprints();
  private readonly losesDisks: boolean;

  constructor(losesDisks: boolean) {
    this.losesDisks = losesDisks;
  }

  pastOf(committed: Past['committed'], leaders: Past['leaders']): Past {
    const key = JSON.stringify([committed, leaders]);
    let past = this.pasts.get(key);
    if (past === undefined) {
      past = { number: this.pasts.size, committed, leaders, next: new Map() };
      this.pasts.set(key, past);
    }
    return past;
  }

  /**
   * Returns the past that includes a member's new state.
   * @throws Error if an invariant is violated
   */
  check(before: Past, changed: MemberState, members: readonly MemberState[]): Past {
    const past = before.next.get(changed) ?? this.extend(before, changed);
    for (const other of members) if (other !== changed) this.compareLogs(changed, other);
    if (past === before) return past;
    for (const { isLeader, term, log } of members) {
      const hasAll = past.committed.every(([name, since], at) => term < since || log[at] === name);
      assert(!isLeader || hasAll, 'a leader has all committed entries');
    }
    if (changed.isLeader) this.checkQuorums(before, past, changed, members);
    return past;
  }

  private checkQuorums(
    before: Past,
    { committed }: Past,
    { id, term, quorum }: MemberState,
    members: readonly MemberState[],
  ): void {
    if (before.leaders[term] === undefined) {
      const voters = members.filter((one) => one.id === id || one.votes.get(term) === BigInt(id));
      assert(voters.length >= quorum, 'a quorum has voted for a leader');
    }
    if (this.losesDisks || committed.length === before.committed.length) return;
    const at = committed.length - 1;
    const holders = members.filter(({ stored }) => stored[at] === committed[at]![0]);
    assert(holders.length >= quorum, "a committed entry is on a quorum's disks");
  }

  private extend(before: Past, state: MemberState): Past {
    const { id, log, term, isLeader } = state;
    const committed = [...before.committed];
    for (let at = 0; at < state.committed; at++) {
      const [name] = (committed[at] ??= [log[at]!, term]);
      assert(name === log[at], 'members commit the same entries');
    }
    const writes = log.filter((name) => name.includes('write')).map((name) => name.split(':')[1]);
    assert(new Set(writes).size === writes.length, 'a write enters a log once');
    const changes = log.slice(committed.length).filter((name) => /voter|learner|remove/.test(name));
    assert(changes.length <= 1, 'members change one at a time');
    assert(!isLeader || (before.leaders[term] ?? id) === id, 'a term has one leader');
    const leaders = isLeader ? { ...before.leaders, [term]: id } : before.leaders;
    const past = this.pastOf(committed, leaders);
    before.next.set(state, past);
    return past;
  }

  private compareLogs(one: MemberState, other: MemberState): void {
    this.comparedLogs.feed(one.number);
    this.comparedLogs.feed(other.number);
    if (!this.comparedLogs.finish()) return;
    const last = one.log.findLastIndex((name, at) => termIn(name) === termIn(other.log[at]));
    for (let at = 0; at <= last; at++)
      assert(one.log[at] === other.log[at], 'logs match up to an entry of the same index and term');
  }
}

const termIn = (name: string | undefined): number => parseInt(name ?? '');
