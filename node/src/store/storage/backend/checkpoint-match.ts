// Decides whether a checkpoint file describes the database's latest commit.
import type { Clock, DiskFile } from '../../../foundation/base/index.ts';
import {
  COMMIT_FRAME,
  commitId,
  readFrames,
  RecordedPages,
  type FileEnd,
} from './checkpoint-format.ts';
import { FIRST_DATA_PAGE } from './format.ts';
import { PageSet } from './free-pages.ts';
import type { Meta } from './meta.ts';
import type { Page } from './page.ts';
import type { PageStore } from './page-store.ts';
import { bucketsOf, claim, leafDepth, treePages } from './scan.ts';

/** Bytes read between yields. */
const SLICE_BYTES = 1024 * 1024;

export interface CheckpointMatch {
  /** The end of the commit's frame. Later frames belong to commits that never became durable. */
  readonly end: FileEnd;
  readonly pages: RecordedPages;
  readonly free: PageSet;
  /** The size of the commit frames after the first. */
  readonly commitBytes: number;
}

/** @throws Error that explains why the file cannot be used */
export async function matchCheckpoint(
  file: DiskFile,
  store: PageStore,
  meta: Meta,
  clock: Clock,
): Promise<CheckpointMatch> {
  const id = commitId(store, meta);
  const pages = new RecordedPages();
  let commitBytes: number | undefined;
  let end = 0;
  let yieldAt = SLICE_BYTES;
  for (const { kind, body, position, crc } of readFrames(file, file.size())) {
    if (kind === COMMIT_FRAME) {
      commitBytes = commitBytes === undefined ? 0 : commitBytes + position - end;
      if (pages.decode(body, id, meta.highWater)) {
        const free = pages.toPageSet();
        await checkFreePages(store, meta, free, clock);
        return { end: { position, crc }, pages, free, commitBytes };
      }
    }
    end = position;
    if (end < yieldAt) continue;
    yieldAt = end + SLICE_BYTES;
    await clock.yieldNow();
  }
  throw new Error(
    end < file.size()
      ? `it is damaged at byte ${end}, or another version wrote it`
      : 'the database has been changed or replaced since it was written',
  );
}

/**
 * A page that is wrongly considered free would be overwritten, so the list is compared with the
 * branch pages, which reference all others. Unlike a scan, this reads no leaf.
 */
async function checkFreePages(
  store: PageStore,
  meta: Meta,
  free: PageSet,
  clock: Clock,
): Promise<void> {
  const used = new PageSet();
  const claimSubtree = async (page: Page, depth: number, leavesAt: number): Promise<void> => {
    claim(store, used, page);
    if (page.isLeaf) return;
    for (let i = 0; i < page.count; i++) {
      if (depth + 1 === leavesAt) used.add(page.childId(i));
      else await claimSubtree(store.child(page, i, false, depth + 1), depth + 1, leavesAt);
    }
    if (depth + 2 === leavesAt) await clock.yieldNow();
  };
  for (const page of treePages(store, store.root(meta.root, true), true)) claim(store, used, page);
  for (const { tree } of bucketsOf(store, meta)) {
    if (tree.rootRef.id === 0) continue;
    const root = store.root(tree.rootRef, false);
    await claimSubtree(root, 0, leafDepth(store, root, false));
  }
  free.forEach((id) => {
    if (id < FIRST_DATA_PAGE || id >= meta.highWater || used.has(id))
      throw new Error(`it lists page ${id} as free, which it is not`);
  });
}
