// Serializes commits. All requests made during one commit share the next.

export class CommitQueue {
  private readonly begin: () => Promise<void>;
  private readonly onFatal: (error: unknown) => void;
  private tail: Promise<void> = Promise.resolve();
  private queued: Promise<void> | undefined;
  /** Resolves when the most recently requested commit can start. */
  nextStart: Promise<void> = Promise.resolve();
  private failure: { readonly error: unknown } | undefined;

  /** @param begin synchronously serializes the open batch, and resolves when it is durable */
  constructor(begin: () => Promise<void>, onFatal: (error: unknown) => void) {
    this.begin = begin;
    this.onFatal = onFatal;
  }

  /** Resolves when all earlier writes are durable. Always rejects after the first failure. */
  commit(): Promise<void> {
    if (this.queued !== undefined) return this.queued;
    this.nextStart = this.tail;
    this.queued = this.exclusive(() => {
      this.queued = undefined;
      return this.commitInside();
    });
    return this.queued;
  }

  /** Commits from within `exclusive`. */
  async commitInside(): Promise<void> {
    try {
      await this.begin();
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  /** Runs `work` between commits. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    const result = this.tail.then(() => {
      if (this.failure !== undefined) throw this.failure.error;
      return work();
    });
    this.tail = result.then(ignore, ignore);
    return result;
  }

  fail(error: unknown): void {
    if (this.failure !== undefined) return;
    this.failure = { error };
    this.onFatal(error);
  }
}

function ignore(): void {}
