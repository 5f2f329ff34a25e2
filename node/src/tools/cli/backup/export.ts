// `binnacle backup export`: keys of the running cluster or of a backup, as NDJSON.
import {
  choose,
  loadCatalog,
  readKey,
  readSnapshot,
  selectable,
  withTemporaryMember,
  type ArchiveCatalog,
  type TemporaryMember,
} from '../../../operations/backup/index.ts';
import { exportLines } from '../../../foundation/client/export.ts';
import { openClient } from '../../../operations/cluster-access/index.ts';
import { plainPoint, verifiedPoint } from '../../../operations/recovery/index.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { accessOf, selectedKit } from './cluster.ts';
import { choiceFlags, choiceOf } from './flags.ts';
import { writeOutput } from './output-file.ts';
import { settingsOf } from './settings.ts';
import { localSourceOf } from './source.ts';
import { openWatched } from './watched-destination.ts';

export async function runExport(given: string, flags: Flags): Promise<void> {
  const kit = await selectedKit(flags);
  const options = { revision: flags.number('revision'), prefix: flags.text('prefix') };
  const output = flags.text('output');
  const selectors = choiceFlags('at-revision').map(({ name }) => name);
  if (given === '' && !kit?.isSecondary) {
    rejectFlags(flags, selectors, 'without a destination, which exports the running cluster');
    using client = openClient(await accessOf(flags, kit));
    await writeLines(exportLines(client, options), output);
    return;
  }
  const exportFrom = ({ client, endpoint }: TemporaryMember): Promise<void> =>
    writeLines(exportLines(client, { ...options, endpoint }), output);
  const local = await localSourceOf(given, flags, selectors);
  if (local !== undefined) return withTemporaryMember(local.writeTo, exportFrom);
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
  await withTemporaryMember(readSnapshot(destination, backup, key), exportFrom);
}

async function writeLines(lines: AsyncIterable<string>, output: string): Promise<void> {
  let count = 0;
  async function* counted(): AsyncGenerator<string> {
    for await (const line of lines) {
      count++;
      yield line;
    }
    // An import rejects empty input, which is what a failed export leaves.
    if (count === 0) yield '[]\n';
  }
  await writeOutput(counted(), output);
  note(`${count} keys`);
}
