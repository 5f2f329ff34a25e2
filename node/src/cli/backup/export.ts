// `binnacle backup export`: keys of the running cluster or of a backup, as NDJSON.
import { randomUUID } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { lstat, rename, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import {
  choose,
  loadCatalog,
  readKey,
  readSnapshot,
  withTemporaryMember,
  type ArchiveCatalog,
} from '../../backup/index.ts';
import { selectable } from '../../backup/lineage.ts';
import { ifMissing } from '../../base/index.ts';
import { exportLines } from '../../client/export.ts';
import { openClient } from '../../cluster-access/access.ts';
import { plainPoint } from '../../recovery/point-in-time/search.ts';
import { verifiedPoint } from '../../recovery/point-in-time/unverified.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { accessOf, selectedKit } from './cluster.ts';
import { choiceFlags, choiceOf } from './flags.ts';
import { settingsOf } from './settings.ts';
import { openWatched } from './watched-destination.ts';

export async function runExport(given: string, flags: Flags): Promise<void> {
  const kit = await selectedKit(flags);
  const options = { revision: flags.number('revision'), prefix: flags.text('prefix') };
  const output = flags.text('output');
  if (given === '' && !kit?.isSecondary) {
    const selectors = choiceFlags('at-revision').map(({ name }) => name);
    rejectFlags(flags, selectors, 'without a destination, which exports the running cluster');
    using client = openClient(await accessOf(flags, kit));
    await writeLines(exportLines(client, options), output);
    return;
  }
  const settings = await settingsOf(given, flags, kit);
  const key = await readKey(settings);
  using destination = await openWatched(settings.url);
  const { label } = destination;
  const catalog = { ...(await loadCatalog(destination)), timelines: [], brokenTimelines: [] };
  const choice = { ...choiceOf(flags, 'at-revision'), owner: settings.owner };
  const find = async (known: ArchiveCatalog) => {
    const own = choice.name === undefined ? selectable(known, choice, label) : known;
    return plainPoint(choose(own, choice, label));
  };
  const { backup } = await verifiedPoint({ destination, key, note }, catalog, choice, find);
  const snapshot = readSnapshot(destination, backup, key);
  await withTemporaryMember(snapshot, ({ client, endpoint }) =>
    writeLines(exportLines(client, { ...options, endpoint }), output),
  );
}

async function writeLines(lines: AsyncIterable<string>, output: string): Promise<void> {
  let count = 0;
  async function* counted(): AsyncGenerator<string> {
    for await (const line of lines) {
      count++;
      yield line;
    }
  }
  if (output === '-') await pipeline(counted(), process.stdout, { end: false });
  else await writeFile(counted(), output);
  note(`${count} keys`);
}

/** Writing in place would destroy an earlier export on a failure, and keep its permissions. */
async function writeFile(lines: AsyncIterable<string>, output: string): Promise<void> {
  // A rename would replace a pipe, or a link such as /dev/stdout.
  if ((await lstat(output).catch(ifMissing))?.isFile() === false)
    return pipeline(lines, createWriteStream(output, { mode: 0o600 }));
  const partial = `${output}.${randomUUID()}.part`;
  try {
    await pipeline(lines, createWriteStream(partial, { flags: 'wx', mode: 0o600, flush: true }));
    await rename(partial, output);
  } finally {
    await rm(partial, { force: true });
  }
}
