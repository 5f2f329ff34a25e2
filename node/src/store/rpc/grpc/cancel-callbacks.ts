// A call's cancellation callbacks. Most calls have none, so the array is allocated lazily.

export class CancelCallbacks {
  private callbacks: (() => void)[] | undefined = undefined;

  /** Returns a function that unregisters the callback. */
  add(callback: () => void): () => void {
    const callbacks = (this.callbacks ??= []);
    callbacks.push(callback);
    return () => {
      const index = callbacks.indexOf(callback);
      if (index >= 0) callbacks.splice(index, 1);
    };
  }

  /** Runs each callback once. An exception is reported and does not stop the others. */
  run(call: { unexpected(error: unknown): void }): void {
    const callbacks = this.callbacks;
    this.callbacks = undefined;
    if (callbacks === undefined) return;
    for (const callback of callbacks) {
      try {
        callback();
      } catch (error) {
        call.unexpected(error);
      }
    }
  }
}
