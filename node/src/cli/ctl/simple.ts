// -w simple: etcdctl's default format, with keys and values on separate lines.
import type { Flags } from '../../terminal/flags.ts';
import type { KeyValue } from '../../wire/gen/kv.ts';
import type {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  TxnResponse,
} from '../../wire/gen/rpc.ts';
import { print } from './format.ts';

export function printKeyValue(
  flags: Flags,
  kv: Pick<KeyValue, 'key' | 'value'>,
  valueOnly = false,
): void {
  const parts = valueOnly ? [kv.value] : [kv.key, kv.value];
  const hex = flags.bool('hex');
  for (const part of parts) print(Buffer.concat([hex ? hexOf(part) : part, Uint8Array.of(10)]));
}

/** For example `\x61\x62`. */
function hexOf(bytes: Uint8Array): Buffer {
  return Buffer.from(Buffer.from(bytes).toString('hex').replace(/../g, '\\x$&'));
}

export function printRange(flags: Flags, { kvs }: RangeResponse, valueOnly = false): void {
  for (const kv of kvs) printKeyValue(flags, kv, valueOnly);
}

export function printPut(flags: Flags, { prevKv }: PutResponse): void {
  print('OK\n');
  if (prevKv !== undefined) printKeyValue(flags, prevKv);
}

export function printDelete(flags: Flags, { deleted, prevKvs }: DeleteRangeResponse): void {
  print(`${deleted}\n`);
  for (const kv of prevKvs) printKeyValue(flags, kv);
}

export function printTxn(flags: Flags, { succeeded, responses }: TxnResponse): void {
  print(succeeded ? 'SUCCESS\n' : 'FAILURE\n');
  for (const { responseRange, responsePut, responseDeleteRange } of responses) {
    print('\n');
    if (responseRange) printRange(flags, responseRange);
    if (responsePut) printPut(flags, responsePut);
    if (responseDeleteRange) printDelete(flags, responseDeleteRange);
  }
}

/** Formats a lease ID as etcdctl does. */
export function leaseText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0');
}
