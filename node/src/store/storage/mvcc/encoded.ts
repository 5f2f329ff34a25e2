// Reads individual fields of a stored mvccpb.KeyValue without decoding all of it.
import {
  latin1FromBytes,
  latin1FromRange,
  NO_LEASE,
  type LeaseId,
} from '../../../foundation/base/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { decode, Reader } from '../../../foundation/wire/index.ts';

/** Receives encoded mvccpb.KeyValues. */
export interface EncodedSink {
  /**
   * @param encoded valid only during the call
   * @param following the number of keys known to follow
   */
  add(encoded: Uint8Array, following: number): void;
}

/** Tag of field 1, `key`, which both etcd and Binnacle write first. */
export const KEY_TAG = 10;
export const CREATE_REVISION_TAG = 16;
export const MOD_REVISION_TAG = 24;
export const VERSION_TAG = 32;
const LEASE_TAG = 48;

/**
 * The latin1 key of the KeyValue in [start, end).
 * @throws DecodeError for invalid input
 */
export function keyOfEncoded(bytes: Uint8Array, start = 0, end = bytes.length): string {
  if (bytes[start] === KEY_TAG) {
    const reader = new Reader(bytes);
    reader.position = start + 1;
    const keyEnd = reader.end();
    if (keyEnd <= end) return latin1FromRange(bytes, reader.position, keyEnd);
  }
  return latin1FromBytes(decode(KeyValue, bytes.subarray(start, end)).key);
}

/** The fields of a KeyValue that the index needs. One instance is reused for all records. */
export class IndexedFields {
  /** The key is [keyStart, keyEnd) of the input. */
  keyStart = 0;
  keyEnd = 0;
  createRevision = 0;
  version = 0;
  lease: LeaseId = NO_LEASE;

  /**
   * Parses [start, end).
   * @throws DecodeError for invalid input
   */
  read(bytes: Uint8Array, start = 0, end = bytes.length): void {
    this.keyStart = this.keyEnd = this.createRevision = this.version = 0;
    this.lease = NO_LEASE;
    const reader = new Reader(bytes);
    reader.position = start;
    while (reader.position < end) this.readField(reader, reader.tag());
    if (reader.position > end) reader.fail('a field runs past the end');
  }

  private readField(reader: Reader, tag: number): void {
    switch (tag) {
      case KEY_TAG:
        this.keyEnd = reader.end();
        this.keyStart = reader.position;
        reader.position = this.keyEnd;
        break;
      case CREATE_REVISION_TAG:
        this.createRevision = reader.int64();
        break;
      case VERSION_TAG:
        this.version = reader.int64();
        break;
      case LEASE_TAG:
        this.lease = reader.int64Big();
        break;
      default:
        reader.skip(tag);
    }
  }
}
