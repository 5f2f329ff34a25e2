// `binnacle backup list`: backups, the recoverable ranges of the archive, and the encryption keys
// that both need.
import {
  clockWarnings,
  concurrentHistories,
  coverageOf,
  heldBy,
  keyIdsOf,
  keyUsage,
  loadArchive,
  ownedBy,
  ownerText,
  readKey,
  withKeys,
  type ArchiveCatalog,
  type BackupSettings,
  type Catalog,
  type Coverage,
  type Destination,
  type Manifest,
} from '../../../operations/backup/index.ts';
import { messageOf, printableLines, sizeText } from '../../../foundation/base/index.ts';
import type { Flags } from '../../terminal/flags.ts';
import { formatOf, printRows, type Rows } from '../../terminal/output.ts';
import { note } from '../../terminal/progress.ts';
import { alignedLines } from '../../terminal/table.ts';
import { sourceOwnerOf } from './archive-flags.ts';
import { boundOf } from './changes.ts';

export async function printCatalog(
  destination: Destination,
  settings: BackupSettings,
  flags: Flags,
): Promise<void> {
  const catalog = await loadArchive(destination, { sinceMs: boundOf(flags, 'since') });
  const keyIds = await configuredKeyIds(settings);
  const owner = sourceOwnerOf(flags);
  const timelines = ownedBy(catalog.timelines, owner);
  // Without a key file, it is unknown which keys exist.
  const readable = keyIds.length === 0 ? timelines : timelines.map((one) => withKeys(one, keyIds));
  const ranges = rangeRows(coverageOf(readable));
  if (flags.bool('ranges')) printTable(flags, ranges);
  else printBackups(flags, ownedBy(catalog.backups, owner), catalog.incomplete);
  // JSON output stays one array of manifests.
  if (!flags.bool('ranges') && formatOf(flags) !== 'json') {
    for (const table of [ranges, keyRows(catalog, keyIds)]) {
      if (table.rows.length === 0) continue;
      process.stdout.write('\n');
      printTable(flags, table);
    }
  }
  for (const { name } of catalog.orphans)
    note(`${name}: ignored, because the upload has no manifest`);
  for (const { object, reason } of catalog.unreadable) note(`${object}: ${reason}`);
  for (const warning of clockWarnings(timelines)) note(`warning: ${warning}`);
  for (const own of Map.groupBy(timelines, ({ cluster }) => ownerText(cluster)).values()) {
    const concurrent = own
      .filter((one) => concurrentHistories(own, one).length > 0)
      .map(({ id }) => id);
    if (concurrent.length > 0)
      note(
        `warning: timelines ${concurrent.join(', ')} belong to different clusters that were live at the same time; select one with 'binnacle restore --timeline'`,
      );
  }
}

function rangeRows(coverage: readonly Coverage[]): Rows {
  return {
    headers: ['timeline', 'cluster', 'from', 'to', 'revisions', 'state'],
    rows: coverage.map((span) => [
      span.timeline,
      span.cluster,
      span.from,
      span.to,
      span.state === 'recoverable' ? `${span.fromRevision}-${span.toRevision}` : '-',
      coverageText(span),
    ]),
    json: coverage,
  };
}

export function coverageText(span: Coverage): string {
  if (span.state === 'recoverable') return span.state;
  return `${span.isExpected ? 'between timelines' : span.state.toUpperCase()}: ${span.reason}`;
}

/** Listing does not need the keys. */
async function configuredKeyIds(settings: BackupSettings): Promise<string[]> {
  try {
    return keyIdsOf(await readKey(settings));
  } catch (error) {
    note(messageOf(error));
    return [];
  }
}

function keyRows(catalog: ArchiveCatalog, configured: readonly string[]): Rows {
  const usage = keyUsage(catalog);
  const isPartial = catalog.timelines.some(({ unlisted }) => unlisted.length > 0);
  const ids = [...new Set([...configured, ...usage.keys()])];
  const rows = ids.map((id) => {
    const { backups = 0, segments = 0, lastUsed = '-' } = usage.get(id) ?? {};
    const position = configured.indexOf(id) + 1;
    const state =
      id === configured.at(-1)
        ? 'needed: encrypts new data'
        : !usage.has(id)
          ? isPartial
            ? 'unknown: a part of the archive is unchecked'
            : `no longer needed (key ${position} of ${configured.length})`
          : position > 0 || configured.length === 0
            ? 'needed'
            : 'needed, but MISSING from the key file';
    return [id, String(backups), String(segments), lastUsed, state];
  });
  // The table of backups already shows a single key.
  const isObvious = ids.length < 2 && catalog.timelines.length === 0;
  const headers = ['encryption key', 'backups', 'segments', 'last used', 'state'];
  return { headers, rows: isObvious ? [] : rows, json: undefined };
}

export function printBackups(
  flags: Flags,
  backups: readonly Manifest[],
  incomplete: Catalog['incomplete'] = new Map(),
): void {
  // Without compressed backups, scripts find the other columns where they always were.
  const showsCompression = backups.some(({ compression }) => compression !== undefined);
  const headers = [
    'name',
    'revision',
    'keys',
    'size',
    ...(showsCompression ? ['compressed'] : []),
    'saved from',
    'encrypted',
    'verified',
    'reason',
  ];
  const rows = backups.map((backup) => [
    backup.name,
    String(heldBy(backup).revision),
    String(heldBy(backup).keys),
    sizeText(backup.data.bytes),
    ...(showsCompression ? [backup.compression ?? 'no'] : []),
    `${ownerText(backup.cluster)}/${backup.member.name} (${backup.member.role})`,
    backup.encryption === null ? 'no' : backup.encryption.keyId,
    stateOf(backup, incomplete.get(backup.name)),
    backup.isManual ? 'manual' : backup.reason,
  ]);
  printTable(flags, { headers, rows, json: backups });
}

function printTable(flags: Flags, table: Rows): void {
  if (formatOf(flags) !== 'simple' || table.rows.length === 0) return printRows(flags, table);
  const lines = alignedLines([table.headers, ...table.rows], '  ');
  process.stdout.write(printableLines(`${lines.join('\n')}\n`));
}

function stateOf({ verified, failed }: Manifest, defect: string | undefined): string {
  if (defect !== undefined) return `FAILED: ${defect}`;
  if (failed !== null) return `FAILED: ${failed.reason}`;
  return verified === null ? 'not yet' : verified.at.replace(/\.\d+Z$/, 'Z');
}
