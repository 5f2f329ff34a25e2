// Remembers which users may write all keys of a lease. Every put and renewal needs that permission,
// so checking all keys each time would make filling a lease take quadratic time.

/** Fewer keys are checked faster than they are remembered. */
export const MANY_KEYS = 32;

export class CheckedKeys {
  readonly authRevision: number;
  /** The keys that were attached since the first check. Some may be detached again. */
  private readonly attached: string[] = [];
  /** How many of those each user has passed, in addition to all earlier keys. */
  private readonly passed = new Map<string, number>();

  constructor(authRevision: number) {
    this.authRevision = authRevision;
  }

  get size(): number {
    return this.attached.length + this.passed.size;
  }

  attach(key: string): void {
    this.attached.push(key);
  }

  /** Undefined if the user has passed no check. */
  attachedSince(user: string): string[] | undefined {
    const count = this.passed.get(user);
    return count === undefined ? undefined : this.attached.slice(count);
  }

  pass(user: string): void {
    this.passed.set(user, this.attached.length);
  }
}
