// Reads a range without its values. The index knows every field of the result, so the KeyValues are
// encoded straight from it, without an allocation per key.
import { writeLatin1, type Steps } from '../../../foundation/base/index.ts';
import { Writer } from '../../../foundation/wire/index.ts';
import {
  CREATE_REVISION_TAG,
  KEY_TAG,
  MOD_REVISION_TAG,
  VERSION_TAG,
  type EncodedSink,
} from './encoded.ts';
import type { KeyInterval } from './key-range.ts';
import { checkRetained } from './read.ts';
import type { StoreState } from './state.ts';

/** Four tags, the key's length, two revisions and the version. */
const MAX_OTHER_BYTES = 4 + 4 * 10;
/** Longer KeyValues get their own buffer. */
const SCRATCH_BYTES = 1024;

const scratch = new Writer(new Uint8Array(SCRATCH_BYTES));
/** The first bytes of `scratch`, by length. Creating a view costs as much as encoding a key. */
const views = new Array<Uint8Array | undefined>(SCRATCH_BYTES + 1).fill(undefined);

export class KeyScan {
  /** The number of keys in the range, ignoring the limit. */
  readonly count: number;
  private readonly current: () => StoreState;
  private readonly from: string;
  private readonly to: string;
  private readonly main: number;
  private readonly wanted: number;

  /** @param main the revision to read at */
  constructor(current: () => StoreState, { from, to }: KeyInterval, main: number, limit = 0) {
    this.current = current;
    this.from = from;
    this.to = to ?? `${from}\0`;
    this.main = main;
    this.count = current().index.count(from, this.to, main);
    this.wanted = limit > 0 ? Math.min(limit, this.count) : this.count;
  }

  /**
   * Passes the KeyValues to `sink` in key order. Each step reads one leaf of the index.
   * @throws EtcdError Compacted
   */
  *read(sink: EncodedSink): Steps<void> {
    const { to, main } = this;
    let left = this.wanted;
    for (let { from } = this; left > 0;) {
      const { index, compactRevision } = this.current();
      const { pool } = index;
      checkRetained(main, compactRevision, main);
      const next = index.nextPiece(from, to);
      index.visit(from, next ?? to, main, (key, record) => {
        const created = pool.createdOf(record);
        sink.add(encodeKey(key, created, pool.mainOf(record), pool.versionOf(record)), --left);
        return left > 0;
      });
      if (next === undefined || left === 0) return;
      from = next;
      yield;
    }
  }
}

/** Valid until the next call. */
export function encodeKey(key: string, created: number, main: number, version: number): Uint8Array {
  const maxBytes = key.length + MAX_OTHER_BYTES;
  const writer = maxBytes <= SCRATCH_BYTES ? scratch : new Writer(new Uint8Array(maxBytes));
  const { bytes } = writer;
  writer.position = 0;
  writeField(writer, KEY_TAG, key.length);
  writer.position = writeLatin1(key, bytes, writer.position);
  writeField(writer, CREATE_REVISION_TAG, created);
  writeField(writer, MOD_REVISION_TAG, main);
  writeField(writer, VERSION_TAG, version);
  const length = writer.position;
  if (writer !== scratch) return bytes.subarray(0, length);
  return (views[length] ??= bytes.subarray(0, length));
}

/** Protobuf omits a field that has its default value. */
function writeField(writer: Writer, tag: number, value: number): void {
  if (value === 0) return;
  writer.varint(tag);
  writer.varint(value);
}
