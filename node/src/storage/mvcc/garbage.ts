// The revisions that a compaction removes. They are added in key order and consumed in revision
// order. To avoid one long sort, they are grouped by main revision, and each group is sorted when
// it is reached.
import { present } from '../../base/index.ts';

const GROUP_MAINS = 1024;
const SUBS = 2 ** 32;

export class Garbage {
  /** The current revision. `main` is Infinity after the last one. */
  main = -1;
  sub = 0;
  /** By first main revision. Each element is `offset of main * SUBS + sub`. */
  private readonly groups = new Map<number, number[]>();
  /** The groups not yet reached, in descending order. */
  private remaining: number[] | undefined;
  private first = 0;
  private current = new Float64Array(0);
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
    this.remaining ??= [...this.groups.keys()].sort((a, b) => b - a);
    const first = this.remaining.pop();
    if (first === undefined) return false;
    this.first = first;
    this.current = new Float64Array(
      present(this.groups.get(first), 'a group is opened once'),
    ).sort();
    this.groups.delete(first);
    this.at = 0;
    return true;
  }
}
