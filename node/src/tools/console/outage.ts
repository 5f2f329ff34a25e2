// Explains a failed read by the cluster's state. A standby serves nobody, and is not unavailable.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Health, Problem } from './messages.ts';

const KNOWN_MS = 5_000;
const WAIT_MS = 1_000;
/** In the other states, the read's own error says more. */
const EXPLAINING = ['standby', 'stepped-down', 'waiting', 'rejecting'];

export class Outage {
  readonly #examine: () => Promise<Health>;
  #known: { readonly state: Health['state']; readonly atMs: number } | undefined;
  #asking: Promise<void> | undefined;

  constructor(examine: () => Promise<Health>) {
    this.#examine = examine;
  }

  /** A standby has responded by then. In an outage, the next repetition of the read gets the result. */
  async explain(problem: Problem): Promise<Problem> {
    if (problem.kind !== 'quorum') return problem;
    if (performance.now() - (this.#known?.atMs ?? -Infinity) > KNOWN_MS)
      await Promise.race([(this.#asking ??= this.#ask()), sleep(WAIT_MS)]);
    const state = this.#known?.state;
    if (state === undefined || !EXPLAINING.includes(state.code)) return problem;
    const advice =
      state.cause === ''
        ? 'The Health page shows its members.'
        : `${state.cause}: ${state.action}.`;
    return { kind: 'quorum', message: `${state.title}.`, advice };
  }

  async #ask(): Promise<void> {
    const health = await this.#examine().catch(() => undefined);
    this.#known = health && { state: health.state, atMs: performance.now() };
    this.#asking = undefined;
  }
}
