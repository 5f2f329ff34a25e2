// The invariants of docs/design/operator-histories.md, by their names there.
import { setTimeout as sleep } from 'node:timers/promises';

const LIMIT_MS = process.env['E2E'] ? 360_000 : 90_000;
const PAUSE_MS = 200;

export type Invariant =
  | 'no loss'
  | 'one primary'
  | 'revisions'
  | 'watches'
  | 'locks'
  | 'revocation'
  | 'encryption'
  | 'backups'
  | 'status'
  | 'advice';

export class Violation extends Error {
  readonly invariant: Invariant;

  constructor(invariant: Invariant, message: string) {
    super(message);
    this.invariant = invariant;
  }
}

export function must(isTrue: unknown, invariant: Invariant, message: string): asserts isTrue {
  if (!isTrue) throw new Violation(invariant, message);
}

/** @param attempt returns what is still in the way, or nothing when the wait is over */
export async function until(
  invariant: Invariant,
  what: string,
  attempt: () => Promise<string | undefined> | string | undefined,
): Promise<void> {
  const endMs = Date.now() + LIMIT_MS;
  for (;;) {
    const beganMs = Date.now();
    const obstacle = await attempt();
    if (obstacle === undefined) return;
    must(Date.now() < endMs, invariant, `waited in vain for ${what}:\n${obstacle}`);
    // Most attempts start a program, which must leave the CPU to the clusters.
    await sleep(PAUSE_MS + Math.min(2 * (Date.now() - beganMs), LIMIT_MS / 30));
  }
}
