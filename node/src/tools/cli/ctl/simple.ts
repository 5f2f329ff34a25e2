// -w simple: etcdctl's default format, with keys and values on separate lines.
import type { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import type {
  DeleteRangeResponse,
  PutResponse,
  TxnResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import type { LazyRange } from './lazy-range.ts';
import type { Printer } from './printer.ts';

export function printKeyValue(
  out: Printer,
  kv: Pick<KeyValue, 'key' | 'value'>,
  hex: boolean,
): void {
  printLine(out, kv.key, hex);
  printLine(out, kv.value, hex);
}

function printLine(out: Printer, bytes: Uint8Array, hex: boolean): void {
  if (hex) out.hex(bytes);
  else out.raw(bytes);
  out.ascii('\n');
}

export function printRange(
  out: Printer,
  { kvs }: LazyRange,
  hex: boolean,
  valueOnly = false,
): void {
  for (const kv of kvs) {
    if (valueOnly) printLine(out, kv.value, hex);
    else printKeyValue(out, kv, hex);
  }
}

export function printPut(out: Printer, { prevKv }: PutResponse, hex: boolean): void {
  out.ascii('OK\n');
  if (prevKv !== undefined) printKeyValue(out, prevKv, hex);
}

export function printDelete(
  out: Printer,
  { deleted, prevKvs }: DeleteRangeResponse,
  hex: boolean,
): void {
  out.ascii(`${deleted}\n`);
  for (const kv of prevKvs) printKeyValue(out, kv, hex);
}

export function printTxn(out: Printer, { succeeded, responses }: TxnResponse, hex: boolean): void {
  out.ascii(succeeded ? 'SUCCESS\n' : 'FAILURE\n');
  for (const { responseRange, responsePut, responseDeleteRange } of responses) {
    out.ascii('\n');
    if (responseRange) printRange(out, responseRange, hex);
    if (responsePut) printPut(out, responsePut, hex);
    if (responseDeleteRange) printDelete(out, responseDeleteRange, hex);
  }
}

/** Formats a lease ID as etcdctl does. */
export function leaseText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0');
}
