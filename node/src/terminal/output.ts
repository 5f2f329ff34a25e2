// Prints rows in the format selected by -w.
import { printable } from '../base/index.ts';
import { boolFlag, type FlagSpec, type Flags } from './flags.ts';
import { drawTable, simpleRow } from './table.ts';

export type Format = 'simple' | 'json' | 'table';

export const WRITE_OUT: FlagSpec = {
  name: 'write-out',
  short: 'w',
  alias: 'o', // as in kubectl
  kind: 'text',
  fallback: 'simple',
  usage: 'Output format: simple, json or table.',
  choices: ['simple', 'json', 'table'],
};

export const JSON_OUT = boolFlag('json', 'Print JSON, like --write-out=json.');

export function formatOf(flags: Flags): Format {
  return flags.choice('write-out', ['simple', 'json', 'table']);
}

export interface Rows {
  readonly headers: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** Printed by `-w json`. */
  readonly json: unknown;
}

/** Prints a table, comma-separated rows or JSON. */
export function printRows(flags: Flags, { headers, rows, json }: Rows): void {
  switch (formatOf(flags)) {
    case 'json':
      process.stdout.write(`${jsonText(json)}\n`);
      return;
    case 'table':
      process.stdout.write(drawTable(headers, rows));
      return;
    case 'simple':
      process.stdout.write(rows.map(simpleRow).join(''));
  }
}

/** Formats JSON as etcd's tools do: 64-bit integers as numbers, and bytes as base64. */
export function jsonText(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('base64')}"`;
  if (Array.isArray(value)) return `[${value.map(jsonText).join(',')}]`;
  if (typeof value !== 'object' || value === null)
    return printable(JSON.stringify(value) ?? 'null');
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .map(([name, field]) => `${JSON.stringify(name)}:${jsonText(field)}`);
  return `{${fields.join(',')}}`;
}
