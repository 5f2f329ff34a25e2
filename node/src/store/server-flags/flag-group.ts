// The description of a server flag, and a compact way to declare a group of them.

type FlagKind = 'string' | 'bool' | 'number' | 'duration' | 'list';

export interface FlagSpec {
  readonly name: string;
  readonly kind: FlagKind;
  /** The default, as it would be written on the command line. */
  readonly fallback: string;
  readonly group: string;
  readonly usage: string;
  /** Accepted for compatibility but has no effect. Setting it logs a warning. */
  readonly inert?: boolean;
}

type Row = readonly [
  name: string,
  kind: FlagKind,
  fallback: string,
  usage: string,
  inert?: 'inert',
];

export const group = (title: string, rows: readonly Row[]): FlagSpec[] =>
  rows.map(([name, kind, fallback, usage, inert]) => ({
    name,
    kind,
    fallback,
    group: title,
    usage,
    inert: inert === 'inert',
  }));
