// The display state of `binnacle top`: both tables and their sort order.
import { nearest } from '../../../foundation/base/index.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { MemberReport } from './members.ts';
import { clientRows, prefixRows, type ClientRow, type PrefixRow } from './rows.ts';
import { CLIENTS, PREFIXES, sorted, tableLines, type Column, type TableSpec } from './table.ts';

const PLAIN_WIDTH = 200;

class Table<Row> {
  readonly sheet: TableSpec<Row>;
  by: Column<Row>;
  rows: readonly Row[] = [];

  constructor(sheet: TableSpec<Row>) {
    this.sheet = sheet;
    this.by = sheet.columns[0]!;
  }

  /** Returns false if no column has that key or name. */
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

  /** @throws UsageError if `sort` is not a column */
  constructor(sort: string) {
    if (sort === '') return;
    const isKnown = [this.prefixes.sortBy(sort), this.clients.sortBy(sort)].includes(true);
    if (isKnown) return;
    const names = [...PREFIXES.columns, ...CLIENTS.columns].map(({ name }) => name);
    const meant = nearest(sort, names);
    const hint =
      meant === undefined
        ? `use one of ${[...new Set(names)].join(', ')}`
        : `did you mean ${meant}?`;
    throw new UsageError(`--sort: unknown column ${JSON.stringify(sort)}; ${hint}`);
  }

  take(reports: readonly MemberReport[], former: readonly MemberReport[]): void {
    this.reports = reports;
    this.prefixes.rows = prefixRows(reports, former);
    this.clients.rows = clientRows(reports, former);
  }

  /** Explains missing members and disabled usage tracking. */
  get notes(): string[] {
    const silent = this.reports.flatMap(({ name, problem }) =>
      problem === undefined ? [] : [`excluding ${name}, which ${problem}`],
    );
    const told = this.reports.flatMap(({ report }) => report ?? []);
    const isOff = told.length > 0 && told.every(({ depth }) => depth === 0);
    return isOff ? [...silent, 'usage tracking is disabled: --usage-depth is 0'] : silent;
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
