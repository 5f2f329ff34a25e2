// Visits every state that a cluster can reach within given bounds.
//
// Messages, syncs and applies finish in the order in which they began, unless the search delays
// one. A delayed one finishes at any later point or never, which covers loss and reordering. A
// repeated message arrives in order, and is delayed too. A cut splits the network in two, or heals
// it.
import { messageOf } from '../../../node/src/foundation/base/index.ts';
import { MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { CHOICES, eventsOf, wipesOf, type Case, type Choice, type Injection } from './case.ts';
import { describeEvent } from './events.ts';
import { Fingerprints } from './fingerprints.ts';
import { Graph, type MemberState, type Step } from './graph.ts';
import { Invariants, type Past } from './invariants.ts';
import { idsUpTo, Machine } from './machine.ts';
import { constant } from './values.ts';

export interface SearchResult {
  readonly states: number;
  /** The broken invariant, and the steps that lead there. */
  readonly violation: string | undefined;
}

interface Cluster {
  readonly members: readonly MemberState[];
  readonly past: Past;
  readonly queue: readonly Step[];
  readonly delayed: readonly Step[];
  /** Bit i is set if member i is on the far side of the cut. */
  readonly cut: number;
  /** What is left of `anywhere` and then of `atRest`, each in the order of CHOICES. */
  readonly left: readonly number[];
}

export function explore(one: Case): SearchResult {
  const search = new Search(one);
  try {
    search.visit(search.open());
    return { states: search.visited.size, violation: undefined };
  } catch (error) {
    const path = search.path.map((step) =>
      typeof step === 'number'
        ? `cut off: ${
            idsUpTo(one.size)
              .filter((id) => step & (1 << id))
              .join() || 'nobody'
          }`
        : `${step.id}: ${describeEvent(step.event)}`,
    );
    return { states: search.visited.size, violation: [messageOf(error), ...path].join('\n') };
  }
}

class Search {
  readonly visited = new Fingerprints();
  /** Steps and cuts. */
  readonly path: (Step | number)[] = [];
  private readonly case: Case;
  private readonly graph = new Graph();
  private readonly invariants: Invariants;
  private readonly injections = new Map<string, Step[]>();

  constructor(one: Case) {
    this.case = one;
    const { wipe = 0, rollBack = 0 } = { ...one.anywhere, ...one.atRest };
    this.invariants = new Invariants(wipe + rollBack > 0);
  }

  open(): Cluster {
    const { size, initialSize, opening, cutOff, anywhere, atRest = {} } = this.case;
    const setup = constant({ ...this.case });
    let cluster: Cluster = {
      members: idsUpTo(size).map((id) => this.graph.stateOf(new Machine(id, setup))),
      past: this.invariants.pastOf([], {}),
      queue: idsUpTo(initialSize).map((id) => this.graph.step(id, { kind: 'boot' })),
      delayed: [],
      cut: 0,
      left: [anywhere, atRest].flatMap((bounds) => CHOICES.map((choice) => bounds[choice] ?? 0)),
    };
    cluster = this.settled(cluster);
    for (const [id, event, loses] of opening)
      cluster = this.settled(this.after(cluster, this.graph.step(id, event)), loses);
    return { ...cluster, cut: cutOff === undefined ? 0 : 1 << cutOff };
  }

  visit(cluster: Cluster): void {
    if (!this.isNew(cluster)) return;
    const { queue, delayed, left } = cluster;
    const first = queue[0];
    if (first !== undefined) this.take({ ...cluster, queue: queue.slice(1) }, first);
    delayed.forEach((step, at) => {
      if (!isCut(cluster.cut, step))
        this.take({ ...cluster, delayed: delayed.toSpliced(at, 1) }, step);
    });
    for (let at = 0; at < CHOICES.length; at++) {
      const atRest = CHOICES.length + at;
      const spent = first === undefined && left[atRest]! > 0 ? atRest : at;
      if (left[spent] === 0) continue;
      // A write's request ID is the number of writes that were left.
      const count = left[at]! + left[atRest]!;
      this.choose(CHOICES[at]!, count, { ...cluster, left: left.with(spent, left[spent]! - 1) });
    }
  }

  private choose(choice: Choice, count: number, cluster: Cluster): void {
    if (choice === 'cut') {
      // The last member is always on the near side, so that each cut is tried once.
      for (let cut = 0; cut < 1 << this.case.size; cut += 2) {
        if (cut === cluster.cut) continue;
        this.path.push(cut);
        this.visit({ ...cluster, cut });
        this.path.pop();
      }
    } else if (choice === 'delay' || choice === 'repeat') {
      const [first, ...queue] = cluster.queue;
      if (first === undefined) return;
      const later = { ...cluster, queue, delayed: withStep(cluster.delayed, first) };
      if (choice === 'delay') this.visit(later);
      else if (mayRepeat(first)) this.take(later, first);
    } else for (const step of this.stepsOf(choice, count, cluster)) this.take(cluster, step, true);
  }

  private settled(cluster: Cluster, loses?: (step: Step) => boolean): Cluster {
    for (let step; (step = cluster.queue[0]);) {
      cluster = { ...cluster, queue: cluster.queue.slice(1) };
      if (loses?.(step) !== true) cluster = this.after(cluster, step);
      else if (step.event.kind !== 'receive')
        cluster = { ...cluster, delayed: withStep(cluster.delayed, step) };
    }
    return cluster;
  }

  private take(cluster: Cluster, step: Step, isInjected = false): void {
    this.path.push(step);
    const next = this.after(cluster, step);
    const isIdle =
      next.members[step.id - 1] === cluster.members[step.id - 1] &&
      next.queue.length === cluster.queue.length;
    if (!(isInjected && isIdle)) this.visit(next);
    this.path.pop();
  }

  private after(cluster: Cluster, step: Step): Cluster {
    let { queue, delayed, past, members } = cluster;
    const { cut, left } = cluster;
    const { kind } = step.event;
    const before = members[step.id - 1]!;
    const { state, caused } = this.graph.outcome(before, step);
    if (kind === 'crash' || kind === 'rollBack' || kind === 'wipe') {
      const survives = ({ id, from, event }: Step): boolean =>
        id !== step.id || from !== 0 || event.kind === 'join';
      queue = queue.filter(survives);
      delayed = delayed.filter(survives);
    }
    for (const one of caused) {
      if (!isCut(cut, one)) queue = [...queue, one];
      // The stale-disk check retries until the cut has healed.
      else if (one.event.kind !== 'receive') delayed = withStep(delayed, one);
    }
    if (state !== before) {
      members = members.with(step.id - 1, state);
      past = this.invariants.check(past, state, members);
    }
    return { members, past, queue, delayed, cut, left };
  }

  private isNew({ members, past, queue, delayed, cut, left }: Cluster): boolean {
    const { visited } = this;
    visited.feed(past.number);
    visited.feed(cut);
    for (const list of [members, queue, delayed]) {
      for (const { number } of list) visited.feed(number);
      visited.feed(-1);
    }
    for (const count of left) visited.feed(count);
    return visited.finish();
  }

  private stepsOf(kind: Injection, count: number, { past, members }: Cluster): Step[] {
    const value = kind === 'read' ? past.committed.length : count;
    const listings = kind === 'wipe' ? members.map(({ listing }) => listing) : [];
    const key = `${kind} ${value} ${listings.map(({ index }) => index).join()}`;
    let steps = this.injections.get(key);
    if (steps === undefined) {
      steps = (this.case.on?.[kind] ?? idsUpTo(this.case.size)).flatMap((id) => {
        const events = kind === 'wipe' ? wipesOf(id, listings) : eventsOf(kind, value, this.case);
        return events.map((event) => this.graph.step(id, event));
      });
      this.injections.set(key, steps);
    }
    return steps;
  }
}

/** As in etcd, a proposal without a fence relies on the transport, which sends it at most once. */
const mayRepeat = ({ event }: Step): boolean =>
  event.kind === 'receive' &&
  !(event.message.type === MessageType.MsgProp && event.message.term === 0);

const isCut = (cut: number, { id, from }: Step): boolean =>
  from !== 0 && ((cut >> id) & 1) !== ((cut >> from) & 1);

const withStep = (steps: readonly Step[], step: Step): Step[] =>
  [...steps, step].sort((one, other) => one.number - other.number);
