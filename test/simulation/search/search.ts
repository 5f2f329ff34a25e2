// Visits every state that three replicas can reach within given bounds.
//
// Messages, syncs and applies finish in the order in which they began, unless the search delays
// one. A delayed one finishes at any later point or never, which covers loss and reordering. A
// repeated message arrives in order, and is delayed too. All other events occur at any point on any
// member.
import { messageOf } from '../../../node/src/base/index.ts';
import { describeStep, Graph, type MemberState, type Step } from './graph.ts';
import { checkCluster } from './invariants.ts';
import { IDS, type Event } from './machine.ts';

const INJECTED = [
  'campaign',
  'suspect',
  'tick',
  'compact',
  'propose',
  'remove',
  'read',
  'crash',
] as const;
const CHOICES = [...INJECTED, 'delay', 'repeat'] as const;
type Choice = (typeof CHOICES)[number];

/** How often each may occur in one execution. */
export type Bounds = Readonly<Partial<Record<Choice, number>>>;

/** An event on a member, and all that follows from it. `loses` drops messages and delays syncs. */
export type Opening = readonly (readonly [
  at: number,
  event: Event,
  loses?: (step: Step) => boolean,
])[];

export interface SearchResult {
  readonly states: number;
  /** The broken invariant, and the steps that lead there. */
  readonly violation: string | undefined;
}

interface Cluster {
  readonly members: readonly MemberState[];
  readonly queue: readonly Step[];
  readonly delayed: readonly Step[];
  /** What is left of the bounds, in the order of CHOICES. */
  readonly left: readonly number[];
}

export function explore(opening: Opening, bounds: Bounds): SearchResult {
  const search = new Search();
  try {
    search.visit(search.open(opening, bounds));
    return { states: search.states, violation: undefined };
  } catch (error) {
    const violation = [messageOf(error), ...search.path.map(describeStep)].join('\n');
    return { states: search.states, violation };
  }
}

class Search {
  states = 0;
  readonly path: Step[] = [];
  private readonly graph = new Graph();
  /** By the states of the members, and then by everything else. */
  private readonly visited = new Map<string, Set<string>>();
  private readonly injections = new Map<string, Step[]>();

  open(opening: Opening, bounds: Bounds): Cluster {
    const members = IDS.map((id) => this.graph.initial(id));
    const left = CHOICES.map((choice) => bounds[choice] ?? 0);
    let cluster: Cluster = { members, queue: [], delayed: [], left };
    for (const [at, event, loses] of opening) {
      cluster = this.after(cluster, this.graph.step(at, event));
      for (let step; (step = cluster.queue[0]);) {
        cluster = { ...cluster, queue: cluster.queue.slice(1) };
        if (loses?.(step) !== true) cluster = this.after(cluster, step);
        else if (step.event.kind !== 'receive')
          cluster = { ...cluster, delayed: [...cluster.delayed, step] };
      }
    }
    return cluster;
  }

  visit(cluster: Cluster): void {
    if (!this.isNew(cluster)) return;
    const { members, queue, delayed, left } = cluster;
    const spend = (choice: Choice): number[] | undefined => {
      const at = CHOICES.indexOf(choice);
      return left[at] === 0 ? undefined : left.with(at, left[at]! - 1);
    };
    const [first, ...rest] = queue;
    if (first !== undefined) {
      this.take({ members, queue: rest, delayed, left }, first);
      const more = [...delayed, first].sort((one, other) => one.number - other.number);
      const afterDelay = spend('delay');
      const afterRepeat = spend('repeat');
      if (afterDelay) this.visit({ members, queue: rest, delayed: more, left: afterDelay });
      if (afterRepeat && first.event.kind === 'receive')
        this.take({ members, queue: rest, delayed: more, left: afterRepeat }, first);
    }
    delayed.forEach((step, at) =>
      this.take({ members, queue, delayed: delayed.toSpliced(at, 1), left }, step),
    );
    for (const kind of INJECTED) {
      const less = spend(kind);
      if (less === undefined) continue;
      for (const step of this.stepsOf(kind, cluster))
        this.take({ members, queue, delayed, left: less }, step, true);
    }
  }

  private take(cluster: Cluster, step: Step, isInjected = false): void {
    this.path.push(step);
    const next = this.after(cluster, step);
    const isIdle =
      next.members[step.at] === cluster.members[step.at] &&
      next.queue.length === cluster.queue.length;
    if (!(isInjected && isIdle)) this.visit(next);
    this.path.pop();
  }

  private after({ members, queue, delayed, left }: Cluster, step: Step): Cluster {
    const { state, caused } = this.graph.outcome(members[step.at]!, step);
    if (step.event.kind === 'crash') {
      const survives = ({ at, event }: Step): boolean => at !== step.at || event.kind === 'receive';
      queue = queue.filter(survives);
      delayed = delayed.filter(survives);
    }
    return { members: members.with(step.at, state), queue: queue.concat(caused), delayed, left };
  }

  private isNew({ members, queue, delayed, left }: Cluster): boolean {
    const key = members.map(numberOf).join();
    let seen = this.visited.get(key);
    if (seen === undefined) {
      checkCluster(members);
      this.visited.set(key, (seen = new Set()));
    }
    const rest = [left.join(''), queue.map(numberOf), delayed.map(numberOf)].join(' ');
    if (seen.has(rest)) return false;
    seen.add(rest);
    this.states++;
    return true;
  }

  private stepsOf(kind: (typeof INJECTED)[number], { members, left }: Cluster): Step[] {
    const value =
      kind === 'read'
        ? Math.max(...members.map(({ committed }) => committed.length))
        : left[CHOICES.indexOf(kind)]!;
    const key = kind + value;
    if (!this.injections.has(key)) {
      const steps = eventsOf(kind, value).flatMap((event) =>
        IDS.map((_, at) => this.graph.step(at, event)),
      );
      this.injections.set(key, steps);
    }
    return this.injections.get(key)!;
  }
}

const numberOf = ({ number }: Step | MemberState): number => number;

function eventsOf(kind: (typeof INJECTED)[number], value: number): Event[] {
  if (kind === 'propose' || kind === 'read') return [{ kind, value }];
  if (kind === 'remove') return IDS.map((id) => ({ kind, value: Number(id) }));
  if (kind !== 'crash') return [{ kind }];
  return (['nothing', 'entries', 'all'] as const).flatMap((keeps) =>
    [false, true].map((keepsDatabase) => ({ kind, keeps, keepsDatabase })),
  );
}
