// -w: prints a response in the selected format.
import { encode, type Codec } from '../../../foundation/wire/index.ts';
import type { Command } from '../../terminal/commands.ts';
import { UnsupportedError } from '../../terminal/errors.ts';
import { boolFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { WRITE_OUT, type Rows } from '../../terminal/output.ts';
import { drawTable } from '../../terminal/table.ts';
import { bytesFromEscaped } from '../../../foundation/base/escaped-bytes.ts';
import { writeGoJson } from '../../../foundation/wire/json/go-json.ts';
import type { Lines } from './fields.ts';
import { messageJson } from './message-json.ts';
import { Printer } from './printer.ts';

const FORMATS = ['simple', 'json', 'fields', 'protobuf', 'table'] as const;
type Format = (typeof FORMATS)[number];

/** For offline tools, which have no protobuf responses to print. */
export const WRITE_OUT_ALL: FlagSpec = {
  ...WRITE_OUT,
  usage: 'Output format: simple, json, fields or table.',
  choices: ['simple', 'json', 'fields', 'table'],
};

export const FORMAT_FLAGS: readonly FlagSpec[] = [
  {
    ...WRITE_OUT,
    usage: 'Output format: simple, json, fields, protobuf or table.',
    choices: FORMATS,
  },
  boolFlag('hex', 'Print keys and values as hex escapes (\\x61\\x62), and IDs in hex.'),
];

/** @throws UnsupportedError for an unknown format */
export function formatOf(flags: Flags): Format {
  const name = flags.text('write-out');
  const format = FORMATS.find((one) => one === name);
  if (format === undefined)
    throw new UnsupportedError(
      `unsupported output format ${JSON.stringify(name)}; use one of ${FORMATS.join(', ')}`,
    );
  return format;
}

/**
 * Restricts a command to `simple` and the given formats, and rejects others before it runs. etcdctl
 * rejects the same formats, but only after it has made the change.
 */
export function inFormats(formats: readonly Format[], run: Command['run']): Command['run'] {
  return async (args, flags, afterDashes) => {
    const format = formatOf(flags);
    if (format !== 'simple' && !formats.includes(format))
      throw new UnsupportedError(
        `this command has no ${format} output; omit --write-out, or see --help`,
      );
    await run(args, flags, afterDashes);
  };
}

/** A response in each format that its command supports; see `inFormats`. */
export interface Views<Message> {
  /** The wire message. Used for protobuf, and for JSON unless `json` is set. */
  readonly message?: readonly [Codec<Message>, Message];
  json?(): unknown;
  /** Lines of `"Name" : value`. */
  fields?(hex: boolean): Lines;
  readonly table?: Omit<Rows, 'json'>;
  /** Prints either to `out` or with `print`. */
  simple(out: Printer, hex: boolean): void;
}

const printer = new Printer();

export function printResponse<Message>(flags: Flags, views: Views<Message>): void {
  const { message, json, fields, table } = views;
  const format = formatOf(flags);
  const hex = flags.bool('hex');
  if (format === 'json') {
    writeGoJson(printer, json ? json() : message && messageJson(...message));
    printer.ascii('\n');
  } else if (format === 'protobuf' && message) print(encode(...message));
  else if (format === 'fields' && fields) printLines(fields(hex));
  else if (format === 'table' && table) print(drawTable(table.headers, table.rows));
  else views.simple(printer, hex);
  printer.flush();
}

export function print(text: string | Uint8Array): void {
  process.stdout.write(
    typeof text !== 'string' || text.isWellFormed() ? text : bytesFromEscaped(text),
  );
}

export function printLines(lines: Lines): void {
  for (const line of lines) {
    if (typeof line === 'string') printer.raw(bytesFromEscaped(`${line}\n`));
    else line(printer);
  }
  printer.flush();
}
