// Lets the tasks of one process use a key one at a time, in the order of their requests. The locks
// of a session need this because they share their key, and transactions to avoid conflicts.
import { unlessAborted } from './retry.ts';

export class LocalTurns {
  /** For each key that is in use, the tasks that wait for it, oldest first. */
  readonly #waiting = new Map<string, Set<() => void>>();

  isTaken(key: string): boolean {
    return this.#waiting.has(key);
  }

  /**
   * Waits for the key.
   * @returns a function that passes it on, and ignores further calls
   */
  async take(key: string, signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted();
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) this.#waiting.set(key, new Set());
    else {
      let start = (): void => {};
      const started = new Promise<void>((resolve) => waiting.add((start = resolve)));
      await unlessAborted(started, signal).catch((error: unknown) => {
        // The turn may have come since the signal was aborted.
        if (!waiting.delete(start)) this.#pass(key);
        throw error;
      });
    }
    let isPassed = false;
    return () => {
      if (!isPassed) this.#pass(key);
      isPassed = true;
    };
  }

  #pass(key: string): void {
    const waiting = this.#waiting.get(key);
    const [next] = waiting ?? [];
    if (next === undefined) return void this.#waiting.delete(key);
    waiting?.delete(next);
    next();
  }
}
