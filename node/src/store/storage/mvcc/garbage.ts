// The revisions that a compaction removes. They are added in key order and consumed in revision
// order. To avoid one long sort, they are grouped by main revision, and each group is sorted when
// it is reached.
import { present } from '../../../foundation/base/index.ts';

const GROUP_MAINS = 1024;
const SUBS = 2 ** 32;

export class Garbage {
  /** The current revision. `main` is Infinity after the last one. */
  main = -1;
  sub = 0;
  /** By first main revision. Each element is `offset of main * SUBS + sub`. */
  private readonly groups = new Map<number, number[]>();
  private readonly sorted = new Map<number, Float64Array>();
  /** The keys of the groups in ascending order, and how many of them were reached. */
  private firsts: number[] | undefined;
  private opened = 0;
  private first = 0;
  private current: Float64Array = new Float64Array(0);
  private at = 0;

  /** Must not be called after `seek`. */
  add(main: number, sub: number): void {
    const offset = main % GROUP_MAINS;
    const group = this.groups.get(main - offset);
    if (group === undefined) this.groups.set(main - offset, [offset * SUBS + sub]);
    else group.push(offset * SUBS + sub);
  }

  /** Advances to the first revision at or after the given one. Returns whether they are equal. */
  seek(main: number, sub: number): boolean {
    while (this.main < main || (this.main === main && this.sub < sub)) this.advance();
    return this.main === main && this.sub === sub;
  }

  /** Another cursor at the same position, to look ahead with. */
  fork(): Garbage {
    this.seek(0, 0);
    return Object.assign(new Garbage(), this);
  }

  private advance(): void {
    if (this.at === this.current.length && !this.openGroup()) {
      this.main = Infinity;
      return;
    }
    const packed = present(this.current[this.at++], 'an open group has a revision left');
    this.sub = packed % SUBS;
    this.main = this.first + (packed - this.sub) / SUBS;
  }

  private openGroup(): boolean {
    this.firsts ??= [...this.groups.keys()].sort((a, b) => a - b);
    const first = this.firsts[this.opened++];
    if (first === undefined) return false;
    this.first = first;
    this.current =
      this.sorted.get(first) ??
      new Float64Array(present(this.groups.get(first), 'a group is sorted once')).sort();
    this.sorted.set(first, this.current);
    this.groups.delete(first);
    this.at = 0;
    return true;
  }
}
