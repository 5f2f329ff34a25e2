// The states of single members and the steps between them. A cluster's states combine the same few
// over and over, so each step runs on a replica only once.
import { hash } from 'node:crypto';
import type { MemberId } from '../../../node/src/base/index.ts';
import { MessageType } from '../../../node/src/wire/gen/raft.ts';
import { IDS, Machine, nameOf, type Event } from './machine.ts';

/** An event at the member with this position. Equal steps are the same object. */
export interface Step {
  readonly number: number;
  readonly at: number;
  readonly event: Event;
}

export interface MemberState extends Pick<
  Machine,
  'id' | 'committed' | 'ledTerms' | 'votes' | 'log'
> {
  readonly number: number;
  /** Replaying these recreates the state. */
  readonly history: readonly Event[];
  readonly stored: readonly string[];
  /** The term that it leads, or 0. */
  readonly leads: number;
  readonly outcomes: Map<Step, Outcome>;
}

interface Outcome {
  readonly state: MemberState;
  readonly caused: readonly Step[];
}

export class Graph {
  private readonly states = new Map<string, MemberState>();
  private readonly steps = new Map<string, Step>();

  initial(id: MemberId): MemberState {
    return this.stateOf(new Machine(id), []);
  }

  step(at: number, event: Event): Step {
    const key = `${at} ${textOf(event)}`;
    if (!this.steps.has(key)) this.steps.set(key, { number: this.steps.size, at, event });
    return this.steps.get(key)!;
  }

  /** @throws Error if an assertion of the replica or its machine fails */
  outcome(from: MemberState, step: Step): Outcome {
    const known = from.outcomes.get(step);
    if (known !== undefined) return known;
    const machine = new Machine(from.id);
    for (const event of from.history) machine.step(event);
    const caused = machine
      .step(step.event)
      .map((event) =>
        this.step(event.kind === 'receive' ? IDS.indexOf(event.message.to) : step.at, event),
      );
    const outcome = { state: this.stateOf(machine, [...from.history, step.event]), caused };
    from.outcomes.set(step, outcome);
    return outcome;
  }

  private stateOf(machine: Machine, history: readonly Event[]): MemberState {
    const key = hash('sha1', textOf(machine), 'base64');
    let state = this.states.get(key);
    if (state === undefined) {
      const { id, committed, ledTerms, votes, log, disk, replica } = machine;
      const stored = disk.entries.map(nameOf);
      const leads = replica.isLeader ? replica.status.term : 0;
      const number = this.states.size;
      state = {
        number,
        history,
        id,
        committed,
        ledTerms,
        votes,
        log,
        stored,
        leads,
        outcomes: new Map(),
      };
      this.states.set(key, state);
    }
    return state;
  }
}

/** Covers every field, so that no two different states are taken for one. */
function textOf(value: unknown, instances: object[] = []): string {
  if (typeof value === 'function') return '';
  if (typeof value !== 'object' || value === null) return String(value);
  // Longer arrays are large payloads, which repeat one byte.
  if (value instanceof Uint8Array) return value.length > 1024 ? `${value[0]}…` : value.join('.');
  const isCollection = Array.isArray(value) || value instanceof Set || value instanceof Map;
  if (!isCollection && value.constructor !== Object) {
    if (instances.includes(value)) return `@${instances.indexOf(value)}`;
    instances.push(value);
  }
  let text = '(';
  for (const part of isCollection ? value : Object.values(value))
    text += `${textOf(part, instances)},`;
  return `${text})`;
}

export function describeStep({ at, event }: Step): string {
  if (event.kind !== 'receive') return `${IDS[at]}: ${Object.values(event).join(' ')}`;
  const { type, from, term, index, logTerm, commit, entries, reject } = event.message;
  const kind = Object.keys(MessageType)[type];
  const position = `term ${term}, index ${index}, logTerm ${logTerm}, commit ${commit}`;
  return `${IDS[at]}: ${reject ? 'rejecting ' : ''}${kind} from ${from} (${position}) [${entries.map(nameOf).join()}]`;
}
