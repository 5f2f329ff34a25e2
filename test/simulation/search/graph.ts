// The states of single members and the steps between them. A cluster's states combine the same few
// over and over, so each step runs on the real code only once.
import { hash } from 'node:crypto';
import { present } from '../../../node/src/foundation/base/index.ts';
import { nameOf } from './entries.ts';
import type { Event } from './events.ts';
import type { Machine } from './machine.ts';
import { copyOf, textOf } from './values.ts';

const MACHINES_IN_MEMORY = 10_000;

/** An event at a member. Equal steps are the same object. */
export interface Step {
  readonly number: number;
  readonly id: number;
  readonly event: Event;
  /** The sender, or 0 if the network is not involved. */
  readonly from: number;
}

/** A member's state, and what the invariants need to know about it. */
export interface MemberState extends Pick<Machine, 'id' | 'log' | 'votes' | 'listing'> {
  readonly number: number;
  readonly origin: readonly [MemberState, Step] | undefined;
  /** Dropped to save memory, and then recomputed from `origin`. */
  machine: Machine | undefined;
  readonly stored: readonly string[];
  readonly committed: number;
  readonly term: number;
  readonly isLeader: boolean;
  readonly quorum: number;
  readonly outcomes: Map<Step, Outcome>;
}

interface Outcome {
  readonly state: MemberState;
  readonly caused: readonly Step[];
}

export class Graph {
  private readonly states = new Map<string, MemberState>();
  private readonly steps = new Map<string, Step>();
  private readonly inMemory: MemberState[] = [];
  private keptCount = 0;

  step(id: number, event: Event): Step {
    const key = `${id} ${textOf(event)}`;
    let step = this.steps.get(key);
    if (step === undefined) {
      step = { number: this.steps.size, id, event, from: 'from' in event ? event.from : 0 };
      this.steps.set(key, step);
    }
    return step;
  }

  /** @throws Error if an assertion of the replica or its machine fails */
  outcome(from: MemberState, step: Step): Outcome {
    const known = from.outcomes.get(step);
    if (known !== undefined) return known;
    const machine = copyOf(this.machineIn(from));
    const caused = machine.step(step.event).map(([id, event]) => this.step(id, event));
    const outcome = { state: this.stateOf(machine, [from, step]), caused };
    from.outcomes.set(step, outcome);
    return outcome;
  }

  stateOf(machine: Machine, origin?: MemberState['origin']): MemberState {
    const key = hash('sha1', textOf(machine), 'base64');
    const known = this.states.get(key);
    if (known !== undefined) return known;
    const { id, log, votes, listing, disk } = machine;
    const replica = machine.process?.replica;
    const state: MemberState = {
      number: this.states.size,
      origin,
      machine,
      id,
      log,
      votes,
      listing,
      stored: disk.entries.map(nameOf),
      committed: replica?.log.committed ?? 0,
      term: replica?.status.term ?? 0,
      isLeader: replica?.isLeader ?? false,
      quorum: Math.floor((replica?.status.voters.size ?? 0) / 2) + 1,
      outcomes: new Map(),
    };
    if (origin !== undefined) this.keep(state);
    this.states.set(key, state);
    return state;
  }

  private machineIn(state: MemberState): Machine {
    if (state.machine !== undefined) return state.machine;
    const [from, step] = present(state.origin, 'a first state keeps its machine');
    const machine = copyOf(this.machineIn(from));
    machine.step(step.event);
    state.machine = machine;
    this.keep(state);
    return machine;
  }

  private keep(state: MemberState): void {
    const slot = this.keptCount++ % MACHINES_IN_MEMORY;
    const oldest = this.inMemory[slot];
    if (oldest !== undefined) oldest.machine = undefined;
    this.inMemory[slot] = state;
  }
}
