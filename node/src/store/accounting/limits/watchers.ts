// Counts open watchers for each user, certificate and prefix with a watcher limit.
import type { LimitedSubject } from './limited-subject.ts';

export class OpenWatchers {
  /** A watcher, or an Observe call, with the limits that it counts against. */
  private readonly counted = new Map<object, readonly LimitedSubject[]>();

  /** @throws StatusError ResourceExhausted */
  check(subjects: Iterable<LimitedSubject>): void {
    for (const limited of subjects) {
      if (limited.watchers >= (limited.limits.watchers ?? Infinity))
        throw limited.exceededError('watchers', 'close one first');
    }
  }

  /** Replaces any subjects that the watcher was already counted against. */
  add(watcher: object, subjects: Iterable<LimitedSubject>): void {
    this.remove(watcher);
    const counting = [...subjects].filter(({ limits }) => limits.watchers !== undefined);
    if (counting.length === 0) return;
    for (const limited of counting) limited.watchers++;
    this.counted.set(watcher, counting);
  }

  remove(watcher: object): void {
    for (const limited of this.counted.get(watcher) ?? []) limited.watchers--;
    this.counted.delete(watcher);
  }
}
