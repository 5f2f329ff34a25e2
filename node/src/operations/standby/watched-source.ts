// The source's destination, with a record of when it last responded, and a way to stop waiting for
// it. A forced promotion must not wait for a destination that was lost with the source.
import type { Clock } from '../../foundation/base/index.ts';
import type { Destination } from '../backup/destinations/destination.ts';
import { BackupError, isBackupError } from '../backup/errors.ts';

export class WatchedSource {
  readonly destination: Destination;
  private readonly clock: Clock;
  private readonly pending = new Set<(error: Error) => void>();
  /** Since when requests have failed or been waiting; undefined after a response. */
  private unansweredSinceMs: number | undefined;
  private interruption: Error | undefined;

  constructor(inner: Destination, clock: Clock) {
    this.clock = clock;
    const readOnly = (): Promise<never> => Promise.reject(new Error('a standby only reads'));
    this.destination = {
      label: inner.label,
      openListing: () => {
        const listing = inner.openListing();
        return (after, limit) => this.request(() => listing(after, limit));
      },
      get: (name) => this.request(() => inner.get(name, () => this.progressed())),
      read: (name, from) => this.stream(inner.read(name, from)),
      prepare: readOnly,
      write: readOnly,
      put: readOnly,
      remove: readOnly,
      sweep: readOnly,
      close() {},
    };
  }

  get silentMs(): number {
    const nowMs = this.clock.monotonicMs();
    return nowMs - (this.unansweredSinceMs ?? nowMs);
  }

  /** Fails the requests in flight, and all others until `resume`. */
  interrupt(): void {
    this.interruption = new BackupError(
      'Interrupted',
      `${this.destination.label} does not respond`,
    );
    for (const reject of this.pending) reject(this.interruption);
  }

  resume(): void {
    this.interruption = undefined;
  }

  private async request<T>(send: () => Promise<T>): Promise<T> {
    if (this.interruption !== undefined) throw this.interruption;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.unansweredSinceMs ??= this.clock.monotonicMs();
    this.pending.add(reject);
    send().then(resolve, reject);
    try {
      const response = await promise;
      this.responded();
      return response;
    } catch (error) {
      if (isBackupError(error, 'NotFound')) this.responded();
      throw error;
    } finally {
      this.pending.delete(reject);
    }
  }

  private progressed(): void {
    // An interrupted download continues in the background.
    if (this.pending.size > 0) this.unansweredSinceMs = this.clock.monotonicMs();
  }

  private responded(): void {
    // The request that has just been answered is still counted.
    this.unansweredSinceMs = this.pending.size > 1 ? this.clock.monotonicMs() : undefined;
  }

  private async *stream(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const pieces = content[Symbol.asyncIterator]();
    try {
      for (;;) {
        const next = await this.request(() => pieces.next());
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      // Not awaited, because it waits for the read that may hang.
      pieces.return?.().catch(() => {});
    }
  }
}
