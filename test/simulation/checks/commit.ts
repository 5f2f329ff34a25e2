// Checks that committed entries are durable on a majority of voters. The leader's own copy counts
// only once it is on disk (Raft paper, section 5.4; Raft thesis, section 10.2.1).
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import { decode } from '../../../node/src/foundation/wire/codec.ts';
import {
  ConfChange,
  ConfChangeType,
  EntryType,
  MessageType,
  type Entry,
  type Message,
} from '../../../node/src/foundation/wire/gen/raft.ts';
import type { CheckContext } from './context.ts';
import type { Model } from './model/model.ts';
import type { DurableState } from './observer.ts';

const CHECK = 'durableCommit';

export class CommitCheck {
  private readonly context: CheckContext;
  private voters: Voters;
  /** Highest index that was ever durable on a member. */
  private readonly durable = new Map<MemberId, number>();
  private judged = 0;

  constructor(context: CheckContext) {
    this.context = context;
    this.voters = new Voters(context.model);
  }

  sent({ type, from, to, commit }: Message, { lastIndex }: DurableState): void {
    if (lastIndex > (this.durable.get(from) ?? 0)) this.durable.set(from, lastIndex);
    // etcd would adopt it without comparing its log.
    if (type === MessageType.MsgHeartbeat && commit > (this.durable.get(to) ?? Infinity))
      this.context.report(CHECK, `a heartbeat commits entry ${commit}, which its receiver lacks`);
    // A heartbeat may carry less than the commit index; an append carries all of it.
    if (type !== MessageType.MsgApp || commit <= this.judged) return;
    this.judged = commit;
    const configurations = this.voters.recent();
    if (configurations.length === 0 || configurations.some((one) => this.has(one, commit))) return;
    const latest = configurations.at(-1) ?? new Set();
    const stored = [...latest].map((id) => `${id.toString(16)} ${this.durable.get(id) ?? 0}`);
    this.context.report(CHECK, `entry ${commit} is committed, durable are: ${stored.join(', ')}`);
  }

  restored(): void {
    this.voters = new Voters(this.context.model);
    this.durable.clear();
    this.judged = 0;
  }

  private has(voters: ReadonlySet<MemberId>, index: number): boolean {
    const holders = [...voters].filter((id) => (this.durable.get(id) ?? 0) >= index);
    return holders.length * 2 > voters.size;
  }
}

/** Tracks the voters through committed configuration changes. */
class Voters {
  private readonly model: Model;
  private next = 1;
  private isKnown = true;
  private now: ReadonlySet<MemberId> = new Set();
  private before: ReadonlySet<MemberId> = new Set();

  constructor(model: Model) {
    this.model = model;
  }

  /**
   * The current and previous voters, because each member switches when it applies a change. Empty
   * if unknown: nothing is applied yet, or the log starts with a restore.
   */
  recent(): ReadonlySet<MemberId>[] {
    if (this.model.firstIndex !== 1) return [];
    for (; this.next <= this.model.appliedIndex; this.next++) {
      const entry = this.model.entryAt(this.next);
      if (entry !== undefined) this.take(entry);
    }
    return this.isKnown && this.now.size > 0 ? [this.before, this.now] : [];
  }

  private take({ type, data }: Entry): void {
    if (type === EntryType.EntryConfChangeV2) this.isKnown = false;
    if (type !== EntryType.EntryConfChange) return;
    const change = decode(ConfChange, data);
    const voters = new Set(this.now);
    if (change.type === ConfChangeType.ConfChangeAddNode) voters.add(change.nodeId);
    if (change.type === ConfChangeType.ConfChangeRemoveNode) voters.delete(change.nodeId);
    this.before = this.now;
    this.now = voters;
  }
}
