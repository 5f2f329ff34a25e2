// `binnacle backup changes`: when keys were created, updated and deleted.
import { once } from 'node:events';
import {
  BackupError,
  coverageOf,
  loadArchive,
  readKey,
  recoverableRanges,
  selectTimelines,
  timeText,
  type Coverage,
  type BackupSettings,
  type Destination,
} from '../../../operations/backup/index.ts';
import { listChanges, type Change } from '../../../operations/recovery/index.ts';
import { base64FromBytes, textFromUtf8 } from '../../../foundation/base/index.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { FlagSpec, Flags } from '../../terminal/flags.ts';
import { PERIOD_FLAGS } from '../../terminal/job-flags.ts';
import { formatOf, printRows, type Format } from '../../terminal/output.ts';
import { jsonText } from '../../../foundation/wire/json/go-json.ts';
import { note } from '../../terminal/progress.ts';
import {
  archiveSource,
  displayed,
  selectionOf,
  sourceOwnerOf,
  timelineOf,
} from './archive-flags.ts';
import { timeOf } from './time.ts';
import { KEY_FILE, SELECTION_FLAGS, SOURCE_CLUSTER, TIMELINE } from '../../terminal/point-flags.ts';

export const CHANGES_FLAGS: readonly FlagSpec[] = [
  ...SELECTION_FLAGS,
  ...PERIOD_FLAGS,
  TIMELINE,
  SOURCE_CLUSTER,
  KEY_FILE,
];

const HEADERS = ['time', 'revision', 'action', 'by', 'key'];
const WIDTHS = [24, 11, 6, 10];

export async function printChanges(
  destination: Destination,
  settings: BackupSettings,
  flags: Flags,
): Promise<void> {
  const query = {
    selection: selectionOf(flags),
    sinceMs: boundOf(flags, 'since') ?? -Infinity,
    untilMs: boundOf(flags, 'until') ?? Infinity,
  };
  if (query.sinceMs > query.untilMs) throw new UsageError('--since is later than --until');
  const source = archiveSource(destination, await readKey(settings));
  const catalog = await loadArchive(destination, query);
  const owner = sourceOwnerOf(flags) ?? settings.owner;
  const timelines = selectTimelines(
    catalog,
    { owner, timeline: timelineOf(flags) },
    destination.label,
  );
  const ranges = recoverableRanges(timelines);
  if (ranges.length === 0) {
    throw new BackupError(
      'NotFound',
      `there is no recoverable archive at ${destination.label}. Changes are recorded only while 'binnacle archive' runs`,
    );
  }
  const output = new ChangeOutput(formatOf(flags));
  const warnings: string[] = [];
  for (const range of ranges)
    warnings.push(...(await listChanges(source, range, query, (some) => output.add(some))));
  output.end(flags);
  for (const warning of warnings) note(`warning: ${warning}`);
  for (const { object, reason } of catalog.unreadable) note(`${object}: ${reason}`);
  for (const line of blindSpots(coverageOf(timelines), query)) note(line);
}

export function boundOf(flags: Flags, name: string): number | undefined {
  if (!flags.isGiven(name)) return undefined;
  return timeOf(flags, name).getTime();
}

/** The parts of the requested interval that the archive does not cover. */
function blindSpots(
  coverage: readonly Coverage[],
  { sinceMs, untilMs }: { sinceMs: number; untilMs: number },
): string[] {
  const { from = '' } = coverage[0] ?? {};
  const { to = '' } = coverage.at(-1) ?? {};
  const gaps = coverage.flatMap((span) =>
    span.state === 'gap' && Date.parse(span.to) >= sinceMs && Date.parse(span.from) <= untilMs
      ? [`warning: changes from ${span.from} to ${span.to} are not listed: ${span.reason}`]
      : [],
  );
  return [
    ...(sinceMs < Date.parse(from) ? [`the archive starts at ${from}`] : []),
    ...gaps,
    ...(untilMs > Date.parse(to) ? [`the archive ends at ${to}`] : []),
  ];
}

/** Streams the changes, except as a table, whose column widths depend on all rows. */
class ChangeOutput {
  private readonly format: Format;
  private readonly rows: string[][] = [];
  private count = 0;
  private timeline: string | undefined;

  constructor(format: Format) {
    this.format = format;
  }

  async add(changes: readonly Change[]): Promise<void> {
    const text = changes.map((change) => this.textOf(change)).join('');
    if (!process.stdout.write(text)) await once(process.stdout, 'drain');
  }

  private textOf(change: Change): string {
    const isFirst = this.count++ === 0;
    const isNewTimeline = !isFirst && change.timeline !== this.timeline;
    this.timeline = change.timeline;
    if (this.format === 'json') return `${isFirst ? '[' : ','}${jsonText(jsonOf(change))}`;
    const by = change.byLease ? '(lease)' : change.user === '' ? '-' : displayed(change.user);
    const { timeMs, revision, action, key } = change;
    const cells = [timeText(timeMs), String(revision), action, by, displayed(key)];
    if (this.format === 'table') {
      this.rows.push(cells);
      return '';
    }
    const heading = isFirst
      ? lineOf(HEADERS)
      : isNewTimeline
        ? `timeline ${change.timeline}:\n`
        : '';
    return heading + lineOf(cells);
  }

  end(flags: Flags): void {
    if (this.format === 'json') process.stdout.write(this.count === 0 ? '[]\n' : ']\n');
    if (this.format === 'table') printRows(flags, { headers: HEADERS, rows: this.rows, json: [] });
    note(
      this.count === 0
        ? 'no changes found'
        : 'to restore the state before a change, subtract 1 from its revision and use restore --revision',
    );
  }
}

function lineOf(cells: readonly string[]): string {
  return `${cells.map((cell, i) => cell.padEnd(WIDTHS[i] ?? 0)).join('  ')}\n`;
}

function jsonOf({ timeMs, key, ...fields }: Change): object {
  const text = textFromUtf8(key);
  const name = text === undefined ? { keyBase64: base64FromBytes(key) } : { key: text };
  return { time: timeText(timeMs), ...name, ...fields };
}
