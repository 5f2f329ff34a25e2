// Selects the first items in some order from many, a few thousand per step.
import { sortInSteps, type Order, type Steps } from './steps.ts';

/** Sorting fewer surplus items is not worth it. */
const SURPLUS = 256;

/** With a limit, it holds O(limit) items. Equal items stay in the order in which they came. */
export class Selection<T> {
  items: T[] = [];
  /** Whether the limit has excluded an item. */
  more = false;
  private readonly order: Order<T>;
  private readonly limit: number;

  /** @param limit non-positive for all items */
  constructor(order: Order<T>, limit: number) {
    this.order = order;
    this.limit = limit > 0 ? limit : Infinity;
  }

  /** Whether the item can still be among the first. */
  wants(item: T): boolean {
    return !this.more || this.order(item, this.items[this.limit - 1]!) < 0;
  }

  offer(item: T): void {
    if (this.wants(item)) this.items.push(item);
  }

  /** Call after every few hundred offers. */
  *trim(): Steps<void> {
    if (this.items.length > 2 * this.limit + SURPLUS) yield* this.finish();
  }

  /** Sorts `items`, and applies the limit. */
  *finish(): Steps<void> {
    this.items = yield* sortInSteps(this.items, this.order);
    if (this.items.length <= this.limit) return;
    this.items.length = this.limit;
    this.more = true;
  }
}
