// Indexes a group of watchers by key, with a map for single keys and a tree for ranges.
import { present } from '../../foundation/base/assert.ts';
import { empty } from '../../foundation/base/lists.ts';
import type { Clock } from '../../foundation/base/world.ts';
import { RangeTree } from './range-tree.ts';
import type { Watcher } from './watcher.ts';

export class WatcherIndex {
  private readonly byKey = new Map<string, Watcher[]>();
  private readonly ranges: RangeTree;
  private count = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    // Seed with the current nanoseconds. The seed affects only the shape of the tree.
    this.ranges = new RangeTree((clock.monotonicMs() * 1e6) % 2 ** 31);
  }

  get size(): number {
    return this.count;
  }

  add(watcher: Watcher): void {
    const list = this.listFor(watcher);
    watcher.list = list;
    watcher.slot = list.length;
    list.push(watcher);
    this.count++;
  }

  remove(watcher: Watcher): void {
    const list = present(watcher.list, 'a watcher is removed from the index that holds it');
    const last = present(list.pop(), 'the list holds the watcher');
    if (last !== watcher) {
      list[watcher.slot] = last;
      last.slot = watcher.slot;
    }
    watcher.list = undefined;
    watcher.slot = -1;
    this.count--;
    if (list.length === 0) this.drop(watcher);
  }

  /**
   * Fills `lists` with the watcher lists that match `key`. A watcher appears in at most one.
   * Iterate a list from its end if the current watcher may be removed.
   */
  match(key: string, lists: Watcher[][]): void {
    empty(lists);
    const single = this.watchersOf(key);
    if (single !== undefined) lists.push(single);
    this.ranges.match(key, lists);
  }

  has(key: string): boolean {
    return this.ranges.holds(key) || this.watchersOf(key) !== undefined;
  }

  private watchersOf(key: string): Watcher[] | undefined {
    // Looking up a new string makes V8 intern it, and nearly all watches are on ranges.
    return this.byKey.size > 0 ? this.byKey.get(key) : undefined;
  }

  private listFor(watcher: Watcher): Watcher[] {
    const { key, end } = watcher.options;
    if (end !== undefined) return this.ranges.listFor(key, end);
    let list = this.byKey.get(key);
    if (list === undefined) {
      list = [];
      this.byKey.set(key, list);
    }
    return list;
  }

  private drop(watcher: Watcher): void {
    const { key, end } = watcher.options;
    if (end === undefined) this.byKey.delete(key);
    else this.ranges.remove(key, end);
  }
}
