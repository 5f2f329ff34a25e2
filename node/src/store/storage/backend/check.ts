// Like `bbolt check`: verifies that every page is valid and either free or reachable exactly once.
import { EMPTY_BYTES, messageOf, type Clock } from '../../../foundation/base/index.ts';
import type { BackendWorld } from './options.ts';
import { Database } from './database.ts';
import { FIRST_DATA_PAGE } from './format.ts';
import { PageSet } from './free-pages.ts';
import { bucketsOf, claim, treePages } from './scan.ts';
import type { Page } from './page.ts';
import { visitInPlace, type VisitInPlace } from './tree.ts';

const CACHE_BYTES = 4 * 1024 * 1024;
/** Pages checked between yields. */
const SLICE_PAGES = 256;
/** The number of leaked pages that are reported individually. */
const MAX_NAMED_LEAKS = 20;

/** Called for each bucket, in order. The result then visits all its entries. */
type Visitors = (bucket: string) => VisitInPlace;

/**
 * Checks every page of the latest commit without modifying the file.
 * @param visitors save a caller that needs the contents from reading the file again
 * @returns one message per problem, with page and offset; empty if the file is valid
 */
export async function checkFile(
  world: BackendWorld,
  path: string,
  visitors?: Visitors,
): Promise<string[]> {
  const problems: string[] = [];
  const warn = (message: string, fields: Record<string, unknown>): void => {
    problems.push(
      `${path}: page ${String(fields['page'])}: ${message}: ${String(fields['cause'])}`,
    );
  };
  let database: Database;
  try {
    database = await Database.open(world.disk, path, 'read', {
      cacheBytes: CACHE_BYTES,
      clock: world.clock,
      warn,
    });
  } catch (error) {
    return [...problems, messageOf(error)];
  }
  try {
    const reached = new PageSet();
    await walk(database, reached, problems, world.clock, visitors);
    // Pages below a corrupt one are unreachable, so reporting them as leaks would only add noise.
    if (problems.length === 0) findLeaks(database, reached, problems);
  } finally {
    await database.close();
  }
  return problems;
}

async function walk(
  database: Database,
  reached: PageSet,
  problems: string[],
  clock: Clock,
  visitors: Visitors | undefined,
): Promise<void> {
  const { store, meta } = database;
  let seen = 0;
  const claimAll = async (pages: Iterable<Page>, visit?: VisitInPlace): Promise<void> => {
    for (const page of pages) {
      claim(store, reached, page);
      if (visit && page.isLeaf) visitInPlace(page, 0, visit);
      if (++seen % SLICE_PAGES === 0) await clock.yieldNow();
    }
  };
  const attempt = async (work: () => Promise<void>): Promise<void> => {
    try {
      await work();
    } catch (error) {
      problems.push(messageOf(error));
    }
  };
  await attempt(async () => {
    await claimAll(treePages(store, store.root(meta.root, true), true));
    for (const { name, tree } of bucketsOf(store, meta)) {
      const visit = visitors?.(name);
      const pages = () => treePages(store, store.root(tree.rootRef, false), false);
      // A small bucket is inside its parent's page.
      if (tree.rootRef.id !== 0) await attempt(() => claimAll(pages(), visit));
      else if (visit) tree.forEachInPlace(EMPTY_BYTES, visit);
    }
  });
}

function findLeaks(database: Database, reached: PageSet, problems: string[]): void {
  const { store, meta, pages } = database;
  let leaks = 0;
  for (let id = FIRST_DATA_PAGE; id < meta.highWater; id++) {
    if (reached.has(id) || pages.free.has(id) || database.isFreelistPage(id)) continue;
    if (++leaks <= MAX_NAMED_LEAKS)
      problems.push(
        `${store.path}: page ${id}, offset ${id * meta.pageBytes}: neither in use nor free`,
      );
  }
  if (leaks > MAX_NAMED_LEAKS)
    problems.push(`${store.path}: ${leaks} pages are neither in use nor free`);
}
