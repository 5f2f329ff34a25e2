// Prints rows in the format selected by -w.
import { jsonText } from '../../foundation/wire/json/go-json.ts';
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
