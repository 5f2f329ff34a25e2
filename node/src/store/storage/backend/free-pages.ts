// A bitmap of free pages. Pages released by a commit are pending until it is durable, and held
// while a snapshot uses them.
import { assert } from '../../../foundation/base/index.ts';
import { FIRST_DATA_PAGE, FREELIST_PAGE, PAGE_HEADER_BYTES, readU16, readU64 } from './format.ts';
import type { PageStore } from './page-store.ts';
import { RunFinder } from './run-finder.ts';

/** For lists this long, the count is stored in the first element (bbolt: freelist.Write). */
const LONG_LIST = 0xffff;

/** A set of page IDs. */
export class PageSet {
  private words = new Uint32Array(64);
  count = 0;

  /** Bit n of word w stands for page 32w + n. Must not be modified. */
  get bitmap(): Uint32Array {
    return this.words;
  }

  has(id: number): boolean {
    return ((this.words[id >>> 5] ?? 0) & (1 << (id & 31))) !== 0;
  }

  add(id: number): void {
    const word = id >>> 5;
    if (word >= this.words.length) {
      const larger = new Uint32Array(Math.max(word + 1, this.words.length * 2));
      larger.set(this.words);
      this.words = larger;
    }
    if (this.has(id)) assert(false, `page ${id} is freed twice`);
    this.words[word]! |= 1 << (id & 31);
    this.count++;
  }

  remove(id: number): void {
    if (!this.has(id)) assert(false, `page ${id} is not in the set`);
    this.words[id >>> 5]! &= ~(1 << (id & 31));
    this.count--;
  }

  copy(): PageSet {
    const copy = new PageSet();
    copy.words = this.words.slice();
    copy.count = this.count;
    return copy;
  }

  /** The start of the first run of `length` consecutive IDs in [from, end); 0 if there is none. */
  findRun(length: number, from: number, end: number): number {
    let run = 0;
    for (let id = from; id < end; id++) {
      if ((id & 31) === 0 && (this.words[id >>> 5] ?? 0) === 0) {
        run = 0;
        id += 31;
      } else if (!this.has(id)) run = 0;
      else if (++run === length) return id - length + 1;
    }
    return 0;
  }

  forEach(visit: (id: number) => void): void {
    for (let word = 0; word < this.words.length; word++) {
      const bits = this.words[word]!;
      if (bits === 0) continue;
      for (let bit = 0; bit < 32; bit++) if ((bits & (1 << bit)) !== 0) visit(word * 32 + bit);
    }
  }
}

/** The pages a snapshot uses: all below its high-water mark that were in use when it was taken. */
export interface Pin {
  readonly highWater: number;
  readonly unused: PageSet;
}

export class FreePages {
  /** Available for allocation. */
  readonly free: PageSet;
  /** Free, pending or held: every page that the latest serialized commit does not use. */
  readonly listed: PageSet;
  private pending: number[] = [];
  private held: number[] = [];
  private readonly pins = new Set<Pin>();
  private readonly runs: RunFinder;
  highWater: number;

  constructor(free: PageSet, highWater: number) {
    assert(!free.has(0) && !free.has(1), 'a meta page is never free');
    this.free = free;
    this.runs = new RunFinder(free);
    this.listed = free.copy();
    this.highWater = highWater;
  }

  get pinCount(): number {
    return this.pins.size;
  }

  allocate(pages: number): number {
    assert(pages >= 1, 'an allocation has a page');
    const found = this.free.count < pages ? 0 : this.runs.find(pages, this.highWater);
    if (found === 0) {
      const id = this.highWater;
      this.highWater += pages;
      return id;
    }
    assert(this.isInside(found, pages), 'a reused page is a data page of the file');
    for (let id = found; id < found + pages; id++) {
      assert(this.pins.size === 0 || !this.isPinned(id), 'no snapshot uses a reused page');
      this.free.remove(id);
      this.listed.remove(id);
    }
    return found;
  }

  /** The pages become free once the current commit is durable. */
  release(first: number, pages: number): void {
    assert(this.isInside(first, pages), 'a released page is a data page of the file');
    for (let id = first; id < first + pages; id++) {
      this.listed.add(id);
      this.pending.push(id);
    }
  }

  /** Frees the pages released by the latest commit, except those that a snapshot still uses. */
  commitDurable(): void {
    const pending = this.pending;
    this.pending = [];
    this.freeOrHold(pending);
    assert(
      this.listed.count === this.free.count + this.held.length,
      'after a commit, each unused page is either free or held',
    );
  }

  /** Pins the pages of the latest serialized commit, durable or not. */
  pin(): Pin {
    const pin: Pin = { highWater: this.highWater, unused: this.listed.copy() };
    this.pins.add(pin);
    return pin;
  }

  unpin(pin: Pin): void {
    assert(this.pins.delete(pin), 'a pin is released once');
    const held = this.held;
    this.held = [];
    this.freeOrHold(held);
    assert(this.pins.size > 0 || this.held.length === 0, 'pages are held only for a snapshot');
  }

  private freeOrHold(ids: readonly number[]): void {
    for (const id of ids) {
      assert(this.listed.has(id), 'only a page that the latest commit does not use becomes free');
      if (this.isPinned(id)) this.held.push(id);
      else {
        this.free.add(id);
        this.runs.freed(id);
      }
    }
  }

  private isInside(first: number, pages: number): boolean {
    return first >= FIRST_DATA_PAGE && pages >= 1 && first + pages <= this.highWater;
  }

  private isPinned(id: number): boolean {
    for (const pin of this.pins) if (id < pin.highWater && !pin.unused.has(id)) return true;
    return false;
  }
}

/**
 * Reads the free list page.
 * @throws BackendCorruptError if an ID is out of range, out of order or duplicated
 */
export function readFreelist(
  store: PageStore,
  freelistId: number,
): { free: PageSet; pages: number } {
  const bytes = store.readPage(freelistId);
  if (readU16(bytes, 8) !== FREELIST_PAGE)
    throw store.corrupt(freelistId, 8, 'the free list page has the wrong type');
  let count = readU16(bytes, 10);
  let at = PAGE_HEADER_BYTES;
  if (count === LONG_LIST) {
    count = bytes.length >= at + 8 ? readU64(bytes, at) : Infinity;
    at += 8;
  }
  if (at + count * 8 > bytes.length)
    throw store.corrupt(freelistId, 10, `${count} free pages do not fit in the list`);
  const pages = bytes.length / store.pageBytes;
  const free = new PageSet();
  let before = FIRST_DATA_PAGE - 1;
  for (let i = 0; i < count; i++, at += 8) {
    const id = readU64(bytes, at);
    if (id <= before)
      throw store.corrupt(freelistId, at, `the free list is out of order at page ${id}`);
    if (id >= store.highWater)
      throw store.corrupt(freelistId, at, `free page ${id} is out of range`);
    if (id >= freelistId && id < freelistId + pages)
      throw store.corrupt(freelistId, at, `the free list contains its own page ${id}`);
    free.add(id);
    before = id;
  }
  return { free, pages };
}
