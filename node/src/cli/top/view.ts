// What the user looks at: one of the two tables, sorted by a column of their choice.
import { nearest } from '../../base/index.ts';
import { UsageError } from '../command-line/errors.ts';
import type { MemberReport } from './members.ts';
import { clientRows, prefixRows, type ClientRow, type PrefixRow } from './rows.ts';
import { CLIENTS, PREFIXES, sorted, tableLines, type Column, type Sheet } from './table.ts';

const PLAIN_WIDTH = 200;

/** One table and how it is sorted. */
class Table<Row> {
  readonly sheet: Sheet<Row>;
  by: Column<Row>;
  rows: readonly Row[] = [];

  constructor(sheet: Sheet<Row>) {
    this.sheet = sheet;
    this.by = sheet.columns[0]!;
  }

  /** Whether there is a column with that key or name. */
  sortBy(word: string): boolean {
    const column = this.sheet.columns.find(({ key, name }) => key === word || name === word);
    if (column !== undefined) this.by = column;
    return column !== undefined;
  }

  lines(from: number, limit: number, width: number): string[] {
    const rows = sorted(this.rows, this.by).slice(from, from + limit);
    return tableLines(this.sheet, rows, this.by, width);
  }
}

export class View {
  readonly prefixes = new Table<PrefixRow>(PREFIXES);
  readonly clients = new Table<ClientRow>(CLIENTS);
  private reports: readonly MemberReport[] = [];

  /** @throws UsageError when no column is called `sort` */
  constructor(sort: string) {
    if (sort === '') return;
    const isKnown = [this.prefixes.sortBy(sort), this.clients.sortBy(sort)].includes(true);
    if (isKnown) return;
    const names = [...PREFIXES.columns, ...CLIENTS.columns].map(({ name }) => name);
    const meant = nearest(sort, names);
    const hint =
      meant === undefined
        ? `take one of ${[...new Set(names)].join(', ')}`
        : `did you mean ${meant}?`;
    throw new UsageError(`--sort: there is no column ${JSON.stringify(sort)}; ${hint}`);
  }

  take(reports: readonly MemberReport[], former: readonly MemberReport[]): void {
    this.reports = reports;
    this.prefixes.rows = prefixRows(reports, former);
    this.clients.rows = clientRows(reports, former);
  }

  /** Which members are missing from the numbers, and why; whose numbers lack prefixes. */
  get notes(): string[] {
    const silent = this.reports.flatMap(({ name, problem }) =>
      problem === undefined ? [] : [`without ${name}, which ${problem}`],
    );
    const told = this.reports.flatMap(({ report }) => report ?? []);
    const isOff = told.length > 0 && told.every(({ depth }) => depth === 0);
    return isOff ? [...silent, 'use is not counted: --usage-depth is 0'] : silent;
  }

  /** Both tables, for --once. */
  text(limit: number): string {
    const most = limit === 0 ? Infinity : limit;
    const parts = [this.prefixes, this.clients]
      .filter(({ rows }) => rows.length > 0)
      .map((table) => table.lines(0, most, PLAIN_WIDTH).join('\n'));
    return [...parts, ...this.notes.map((note) => `! ${note}`)].join('\n\n');
  }
}
