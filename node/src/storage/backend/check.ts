// Like `bbolt check`: verifies that every page is valid and either free or reachable exactly once.
import { messageOf, type Clock } from '../../base/index.ts';
import type { BackendWorld } from './options.ts';
import { Database } from './database.ts';
import { FIRST_DATA_PAGE } from './format.ts';
import { PageSet } from './free-pages.ts';
import { bucketsOf, claim, treePages } from './scan.ts';
import type { Page } from './page.ts';

const CACHE_BYTES = 4 * 1024 * 1024;
/** Pages checked between yields. */
const SLICE_PAGES = 256;
/** The number of leaked pages that are reported individually. */
const MAX_NAMED_LEAKS = 20;

/**
 * Checks every page of the latest commit without modifying the file.
 * @returns one message per problem, with page and offset; empty if the file is valid
 */
export async function checkFile(world: BackendWorld, path: string): Promise<string[]> {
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
    await walk(database, reached, problems, world.clock);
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
): Promise<void> {
  const { store, meta } = database;
  let seen = 0;
  const claimAll = async (pages: Iterable<Page>): Promise<void> => {
    for (const page of pages) {
      claim(store, reached, page);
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
    for (const { tree } of bucketsOf(store, meta)) {
      if (tree.rootRef.id === 0) continue;
      await attempt(() => claimAll(treePages(store, store.root(tree.rootRef, false), false)));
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
