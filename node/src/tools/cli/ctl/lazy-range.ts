// A RangeResponse whose keys are decoded while they are printed. Decoded all at once, they would
// take several times the memory of the response, and most of the command's time to collect.
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { KVService, RangeResponse, RangeStreamResponse } from '../../../foundation/wire/gen/rpc.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import { decode, Reader, type Codec } from '../../../foundation/wire/index.ts';

export interface LazyRange extends Omit<RangeResponse, 'kvs'> {
  /** An empty list is an array. */
  readonly kvs: Iterable<KeyValue>;
}

/** The tags of RangeStreamResponse.range_response and RangeResponse.kvs. */
const PART_TAG = 10;
const KVS_TAG = 18;

/** The methods, with an encoded RangeResponse as their result. */
export const RANGE = {
  ...KVService.range,
  response: undecoded(RangeResponse, ({ bytes }) => bytes),
};
export const RANGE_STREAM = {
  ...KVService.rangeStream,
  response: undecoded(RangeStreamResponse, partOf),
};

/** A client only reads responses. */
function undecoded({ name }: { name: string }, read: (reader: Reader) => Uint8Array) {
  return { name, read } as unknown as Codec<Uint8Array>;
}

function partOf(reader: Reader): Uint8Array {
  while (reader.position < reader.bytes.length) {
    const tag = reader.tag();
    if (tag === PART_TAG) return reader.view();
    reader.skip(tag);
  }
  return EMPTY_BYTES;
}

/**
 * @param parts encoded responses, which are merged
 * @throws DecodeError, also during the iteration
 */
export function lazyRange(parts: readonly Uint8Array[]): LazyRange {
  const others: Uint8Array[] = [];
  let hasKeys = false;
  for (const bytes of parts) {
    for (const reader = new Reader(bytes); reader.position < bytes.length;) {
      const start = reader.position;
      const tag = reader.tag();
      reader.skip(tag);
      if (tag === KVS_TAG) hasKeys = true;
      else others.push(bytes.subarray(start, reader.position));
    }
  }
  const response = decode(RangeResponse, Buffer.concat(others));
  return hasKeys ? { ...response, kvs: { [Symbol.iterator]: () => keysOf(parts) } } : response;
}

function* keysOf(parts: readonly Uint8Array[]): Generator<KeyValue> {
  for (const bytes of parts) {
    // A Buffer's views are slower to create.
    const reader = new Reader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
    while (reader.position < bytes.length) {
      const tag = reader.tag();
      if (tag === KVS_TAG) yield KeyValue.read(reader, reader.end());
      else reader.skip(tag);
    }
  }
}
