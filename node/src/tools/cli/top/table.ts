// Renders the two tables of `binnacle top` as text.
import { sizeText } from '../../../foundation/base/index.ts';
import { quoted } from '../ctl/quoted.ts';
import type { ClientRow, PrefixRow } from './rows.ts';

export interface Column<Row> {
  /** The hotkey that sorts by this column. --sort also accepts the column name. */
  readonly key: string;
  readonly name: string;
  readonly value: (row: Row) => number | undefined;
  readonly text: (value: number) => string;
}

export interface TableSpec<Row> {
  readonly title: string;
  readonly label: (row: Row) => string;
  /** The first column is the default sort order. */
  readonly columns: readonly Column<Row>[];
}

const count = (value: number): string => value.toLocaleString('en-US');
const perSecond = (value: number): string =>
  value > 0 && value < 9.95 ? value.toFixed(1) : count(Math.round(value));
const size = (value: number): string => sizeText(Math.round(value));
const bytesPerSecond = (value: number): string => (value < 1 ? '0' : size(value));

/** Escapes non-printable bytes and terminal control sequences. */
export const escapeForTerminal = (text: string | Uint8Array): string => quoted(text).slice(1, -1);

export const PREFIXES: TableSpec<PrefixRow> = {
  title: 'prefix',
  label: ({ prefix }) => {
    if (prefix === undefined) return '(other prefixes)';
    return prefix.length === 0 ? '(keys without a slash)' : escapeForTerminal(prefix);
  },
  columns: [
    { key: 's', name: 'size', value: (row) => row.liveBytes + row.historyBytes, text: size },
    { key: 'h', name: 'history', value: (row) => row.historyBytes, text: size },
    { key: 'k', name: 'keys', value: (row) => row.keys, text: count },
    { key: 'w', name: 'writes/s', value: (row) => row.rates?.writes, text: perSecond },
    { key: 'r', name: 'reads/s', value: (row) => row.rates?.reads, text: perSecond },
    { key: 'e', name: 'events/s', value: (row) => row.rates?.events, text: perSecond },
    { key: 'a', name: 'watchers', value: (row) => row.watchers, text: count },
    { key: 'l', name: 'renewals/s', value: (row) => row.rates?.leaseRenewals, text: perSecond },
  ],
};

export const CLIENTS: TableSpec<ClientRow> = {
  title: 'client',
  label: (row) => {
    if (row.isOther) return '(other clients)';
    const { user, certificate, address } = row;
    const name = user === certificate || user === '' ? certificate : `${user} ${certificate}`;
    return escapeForTerminal([name.trim(), address].filter((each) => each !== '').join(' '));
  },
  columns: [
    { key: 'r', name: 'requests/s', value: (row) => row.rates?.requests, text: perSecond },
    {
      key: 'c',
      name: 'cpu',
      value: (row) => row.rates?.cpuMicros,
      text: (micros) => `${(micros / 10_000).toFixed(1)}%`,
    },
    { key: 'i', name: 'in/s', value: (row) => row.rates?.receivedBytes, text: bytesPerSecond },
    { key: 'o', name: 'out/s', value: (row) => row.rates?.sentBytes, text: bytesPerSecond },
    { key: 'h', name: 'holds', value: (row) => row.heldBytes, text: size },
    { key: 'a', name: 'watchers', value: (row) => row.watchers, text: count },
  ],
};

/** Sorts in descending order. Ties keep the members' order. */
export function sorted<Row>(rows: readonly Row[], by: Column<Row>): Row[] {
  return [...rows].sort((a, b) => (by.value(b) ?? 0) - (by.value(a) ?? 0));
}

/** Labels always get this much space. Columns that do not fit are dropped from the right. */
const MIN_LABEL_WIDTH = 24;
const GAP = 2;

/** Returns aligned lines, header first, none wider than `width`. */
export function tableLines<Row>(
  sheet: TableSpec<Row>,
  rows: readonly Row[],
  by: Column<Row>,
  width: number,
): string[] {
  const labels = [sheet.title.toUpperCase(), ...rows.map(sheet.label)];
  const longest = Math.max(...labels.map((label) => label.length));
  const columns = columnsThatFit(
    sheet.columns.map((column) => cellsOf(column, rows, column === by)),
    sheet.columns.indexOf(by),
    width - Math.min(longest, MIN_LABEL_WIDTH),
  );
  const room = columns.reduce((left, cells) => left - GAP - widthOf(cells), width);
  const labelWidth = Math.min(longest, Math.max(room, 1));
  return labels.map((label, i) => {
    const numbers = columns.map((cells) => cells[i]!.padStart(GAP + widthOf(cells)));
    return (cut(label, labelWidth).padEnd(labelWidth) + numbers.join('')).slice(0, width);
  });
}

/** A column's header and cells. */
function cellsOf<Row>(
  { name, value, text }: Column<Row>,
  rows: readonly Row[],
  isSortedBy: boolean,
): string[] {
  const cells = rows.map((row) => {
    const number = value(row);
    return number === undefined ? '–' : text(number);
  });
  return [isSortedBy ? `${name.toUpperCase()}▼` : name.toUpperCase(), ...cells];
}

const widthOf = (cells: readonly string[]): number =>
  cells.reduce((widest, { length }) => Math.max(widest, length), 0);

/** The sort column is never dropped. */
function columnsThatFit(
  all: readonly (readonly string[])[],
  sortedBy: number,
  width: number,
): (readonly string[])[] {
  const kept = all.map((cells, i) => ({ cells, i }));
  const total = (): number => kept.reduce((sum, { cells }) => sum + GAP + widthOf(cells), 0);
  while (kept.length > 1 && total() > width) {
    const last = kept.findLastIndex(({ i }) => i !== sortedBy);
    kept.splice(last, 1);
  }
  return kept.map(({ cells }) => cells);
}

/** Elides the middle, which is the least informative part of a path. */
function cut(text: string, width: number): string {
  if (text.length <= width) return text;
  const end = Math.ceil((width - 1) / 2);
  return `${text.slice(0, width - 1 - end)}…${text.slice(-end)}`;
}
