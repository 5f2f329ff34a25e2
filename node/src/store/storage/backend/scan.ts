// Walks all reachable pages, to rebuild a missing free list or to check a file.
import { EMPTY_BYTES, latin1FromBytes, type Clock } from '../../../foundation/base/index.ts';
import { openBucket } from './bucket-header.ts';
import { FIRST_DATA_PAGE, MAX_DEPTH } from './format.ts';
import { PageSet } from './free-pages.ts';
import type { Meta } from './meta.ts';
import type { Page } from './page.ts';
import type { PageStore } from './page-store.ts';
import { Tree } from './tree.ts';

/** Pages visited between yields. */
const SLICE_PAGES = 256;
const SLICE_HEADERS = 1024;

/** All pages of a tree, parents first. Each is valid only until the next is requested. */
export function* treePages(
  store: PageStore,
  root: Page,
  holdsBuckets: boolean,
  depth = 0,
): Generator<Page> {
  yield root;
  if (root.isLeaf || depth > MAX_DEPTH) return;
  for (let i = 0; i < root.count; i++) {
    const child = store.child(root, i, holdsBuckets, depth + 1, 'once');
    yield* treePages(store, child, holdsBuckets, depth + 1);
  }
}

/** A commit's buckets, sorted by name. */
export function bucketsOf(store: PageStore, meta: Meta): { name: string; tree: Tree }[] {
  const buckets: { name: string; tree: Tree }[] = [];
  new Tree(store, meta.root, undefined, true).forEach(EMPTY_BYTES, undefined, (key, header) => {
    const name = latin1FromBytes(key);
    buckets.push({ name, tree: openBucket(store, name, header) });
  });
  return buckets;
}

/**
 * Finds the unreachable pages. Leaves make up most of a file and are not read, except for the
 * header of a leaf that is followed by an unclaimed page, which may be its overflow.
 * @throws BackendCorruptError if a page is referenced twice or a branch is corrupt
 */
export async function scanFreePages(store: PageStore, meta: Meta, clock: Clock): Promise<PageSet> {
  const reached = new PageSet();
  const leaves = new PageSet();
  let seen = 0;
  const roots = bucketsOf(store, meta).map(({ tree }) => tree.rootRef);
  for (const page of treePages(store, store.root(meta.root, true), true))
    claim(store, reached, page);
  for (const ref of roots) {
    if (ref.id === 0) continue;
    const root = store.root(ref, false);
    const depth = leafDepth(store, root, false);
    if (depth === 0) claim(store, reached, root);
    for (const branch of branchesOf(store, root, depth, false)) {
      claim(store, reached, branch.page);
      if (branch.isLowest) claimLeaves(store, branch.page, reached, leaves);
      if (++seen % SLICE_PAGES === 0) await clock.yieldNow();
    }
  }
  await claimOverflow(store, reached, leaves, clock);
  const free = new PageSet();
  for (let id = FIRST_DATA_PAGE; id < meta.highWater; id++) if (!reached.has(id)) free.add(id);
  return free;
}

/** Visits the pointer to every page in use, reading only the branches. */
export async function forEachPointer(
  store: PageStore,
  meta: Meta,
  clock: Clock,
  visit: (id: number, checksum: number, holdsBuckets: boolean) => void,
): Promise<void> {
  let seen = 0;
  for (const ref of [meta.root, ...bucketsOf(store, meta).map(({ tree }) => tree.rootRef)]) {
    if (ref.id === 0) continue;
    const holdsBuckets = ref === meta.root;
    visit(ref.id, ref.checksum, holdsBuckets);
    const root = store.root(ref, holdsBuckets);
    const depth = leafDepth(store, root, holdsBuckets);
    for (const { page } of branchesOf(store, root, depth, holdsBuckets)) {
      for (let i = 0; i < page.count; i++)
        visit(page.childId(i), page.childChecksum(i), holdsBuckets);
      if (++seen % SLICE_PAGES === 0) await clock.yieldNow();
    }
  }
}

/**
 * The depth of the last leaf. Writes need that one anyway, so damage elsewhere is not in the way.
 */
export function leafDepth(store: PageStore, root: Page, holdsBuckets: boolean): number {
  let depth = 0;
  for (let page = root; !page.isLeaf; depth++)
    page = store.child(page, page.count - 1, holdsBuckets, depth + 1);
  return depth;
}

/** The branches of a tree whose leaves are at `depth`. */
export function* branchesOf(
  store: PageStore,
  page: Page,
  depth: number,
  holdsBuckets: boolean,
  at = 0,
): Generator<{ page: Page; isLowest: boolean }> {
  if (at >= depth) return;
  if (page.isLeaf)
    throw store.corrupt(page.id, 8, 'the leaves of the tree are at different depths');
  yield { page, isLowest: at + 1 === depth };
  for (let i = 0; at + 1 < depth && i < page.count; i++)
    yield* branchesOf(
      store,
      store.child(page, i, holdsBuckets, at + 1),
      depth,
      holdsBuckets,
      at + 1,
    );
}

function claimLeaves(store: PageStore, branch: Page, reached: PageSet, leaves: PageSet): void {
  for (let i = 0; i < branch.count; i++) {
    const id = branch.childId(i);
    claimOne(store, reached, id);
    leaves.add(id);
  }
}

async function claimOverflow(
  store: PageStore,
  reached: PageSet,
  leaves: PageSet,
  clock: Clock,
): Promise<void> {
  let seen = 0;
  for (let id = FIRST_DATA_PAGE; id + 1 < store.highWater; id++) {
    if (!leaves.has(id) || reached.has(id + 1)) continue;
    const overflow = store.overflowOf(id);
    for (let i = 1; i <= overflow; i++) claimOne(store, reached, id + i);
    if (++seen % SLICE_HEADERS === 0) await clock.yieldNow();
  }
}

function claimOne(store: PageStore, reached: PageSet, id: number): void {
  if (reached.has(id)) throw store.corrupt(id, 0, `page ${id} is referenced twice`);
  reached.add(id);
}

/** Marks a page and its overflow pages as reachable. */
export function claim(store: PageStore, reached: PageSet, page: Page): void {
  const pages = page.bytes.length / store.pageBytes;
  for (let id = page.id; id < page.id + pages; id++) claimOne(store, reached, id);
}
