// get, put, del and compaction.
import { deadlineExceeded, MAX_TIMER_MS } from '../../../foundation/client/abort.ts';
import { toClientError } from '../../../foundation/client/errors.ts';
import type { Transport } from '../../../foundation/client/transport.ts';
import { UNCONFIRMED_HEADER } from '../../../foundation/wire/member-states.ts';
import { KVService, RangeResponse, type RangeRequest } from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, type Flags } from '../../terminal/flags.ts';
import { bytesFromEscaped } from '../../../foundation/base/escaped-bytes.ts';
import { deleteFields, putFields, rangeFields } from './fields.ts';
import { formatOf, inFormats, printResponse, print } from './format.ts';
import { lazyRange, RANGE, RANGE_STREAM, type LazyRange } from './lazy-range.ts';
import {
  DELETE_FLAGS,
  GET_FLAGS,
  PUT_FLAGS,
  deleteRequest,
  getRequest,
  putRequest,
} from './requests.ts';
import { unaryCall, withTransport } from './session.ts';
import { printDelete, printPut, printRange } from './simple.ts';
import { readInput } from './standard-input.ts';

const FORMATS = ['json', 'fields', 'protobuf'] as const;

export const KV_COMMANDS: readonly Command[] = [
  {
    name: 'get',
    takesBytes: true,
    parameters: '<key> [range_end]',
    summary: 'Read one key, or all keys in a range',
    examples: ['binnacle ctl get /config/color', 'binnacle ctl get /config/ --prefix --keys-only'],
    flags: [
      ...GET_FLAGS,
      boolFlag(
        'unconfirmed',
        'Read from a member even if a majority has different data. Use only to compare the members.',
      ),
    ],
    run: inFormats(FORMATS, get),
  },
  {
    name: 'put',
    takesBytes: true,
    parameters: '<key> [value]',
    summary: 'Write a key, reading the value from standard input if it is omitted',
    examples: ['binnacle ctl put /config/color blue', 'binnacle ctl put /config/app < app.json'],
    flags: PUT_FLAGS,
    run: inFormats(FORMATS, put),
  },
  {
    name: 'del',
    takesBytes: true,
    parameters: '<key> [range_end]',
    summary: 'Delete a key or a range of keys',
    examples: ['binnacle ctl del /config/color', 'binnacle ctl del /jobs/ --prefix'],
    flags: DELETE_FLAGS,
    run: inFormats(FORMATS, del),
  },
  {
    name: 'compaction',
    parameters: '<revision>',
    summary: 'Compact the history before a revision',
    examples: ['binnacle ctl compaction 1234'],
    flags: [
      boolFlag(
        'physical',
        'Wait until the old revisions are physically removed from the database.',
      ),
    ],
    run: compact,
  },
];

const bytesOf = (args: readonly string[]): Uint8Array[] => args.map(bytesFromEscaped);

async function get(args: readonly string[], flags: Flags): Promise<void> {
  const request = getRequest(bytesOf(args), flags);
  const format = formatOf(flags);
  const valueOnly = flags.bool('print-value-only');
  // etcdctl allows it only with `fields`.
  if (request.countOnly && format !== 'fields' && format !== 'json')
    throw new UsageError(
      'this output format has no count; use --count-only with -w fields or -w json',
    );
  if (valueOnly && format !== 'simple')
    throw new UsageError(`--print-value-only has no effect with -w ${format}; remove one of them`);
  const parts: Uint8Array[] = [];
  if (!flags.bool('stream'))
    parts.push(
      await withReader(flags, (transport) =>
        transport.unary(RANGE, request, { retry: 'repeatable' }),
      ),
    );
  else
    await readStream(flags, request, (part) => {
      // The other formats start with the header, which is in the last part.
      if (format === 'simple') showRange(flags, lazyRange([part]), valueOnly);
      else parts.push(part);
    });
  showRange(flags, lazyRange(parts), valueOnly);
}

function withReader<T>(flags: Flags, work: (transport: Transport) => Promise<T>): Promise<T> {
  return withTransport(flags, (transport) => {
    if (flags.bool('unconfirmed')) transport.headers.set(UNCONFIRMED_HEADER, 'true');
    return work(transport);
  });
}

export function showRange(flags: Flags, response: LazyRange, valueOnly = false): void {
  const kvs = formatOf(flags) === 'protobuf' ? [...response.kvs] : response.kvs;
  printResponse(flags, {
    message: [RangeResponse, { ...response, kvs } as RangeResponse], // JSON takes any iterable
    fields: (hex) => rangeFields(response, hex),
    simple: (out, hex) => printRange(out, response, hex, valueOnly),
  });
}

/** The timeout applies to each part, so that a slow reader of the output does not cause one. */
function readStream(
  flags: Flags,
  request: RangeRequest,
  use: (part: Uint8Array) => void,
): Promise<void> {
  return withReader(flags, async (transport) => {
    const stream = await transport.serverStream(RANGE_STREAM, request, {});
    const timeoutMs = Math.min(transport.timeoutMs, MAX_TIMER_MS);
    const timer = setTimeout(() => stream.destroy(deadlineExceeded()), timeoutMs);
    try {
      for await (const part of stream) {
        use(part as Uint8Array); // the stream's iterator is untyped
        timer.refresh();
      }
    } catch (error) {
      throw toClientError(error);
    } finally {
      clearTimeout(timer);
    }
  });
}

async function put(args: readonly string[], flags: Flags): Promise<void> {
  const request = await putRequest(bytesOf(args), flags, readInput);
  const response = await unaryCall(flags, KVService.put, request);
  printResponse(flags, {
    message: [KVService.put.response, response],
    fields: (hex) => putFields(response, hex),
    simple: (out, hex) => printPut(out, response, hex),
  });
}

async function del(args: readonly string[], flags: Flags): Promise<void> {
  const request = await deleteRequest(bytesOf(args), flags);
  const response = await unaryCall(flags, KVService.deleteRange, request);
  printResponse(flags, {
    message: [KVService.deleteRange.response, response],
    fields: (hex) => deleteFields(response, hex),
    simple: (out, hex) => printDelete(out, response, hex),
  });
}

async function compact(args: readonly string[], flags: Flags): Promise<void> {
  const [text = ''] = exactly(args, 'compaction', '<revision>');
  const revision = Number(text);
  if (!/^\+?\d+$/.test(text) || !Number.isSafeInteger(revision))
    throw new UsageError(`invalid revision ${JSON.stringify(text)}: it must be a whole number`);
  await unaryCall(flags, KVService.compact, { revision, physical: flags.bool('physical') });
  print(`compacted revision ${revision}\n`);
}
