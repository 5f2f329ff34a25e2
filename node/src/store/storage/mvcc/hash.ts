// HashKV, which members compare with each other and with etcd. It is the CRC-32C of:
//
//   1. the name of the `key` bucket;
//   2. the base: the records up to `compactRevision` that are still current at `revision`;
//   3. the history: all later records up to `revision`.
//
// It therefore does not depend on how far physical compaction has progressed.
import {
  Crc32cStream,
  EMPTY_BYTES,
  copyBytes,
  utf8FromText,
  type Steps,
} from '../../../foundation/base/index.ts';
import { RecordRun } from '../backend/record-run.ts';
import { keyOfEncoded } from './encoded.ts';
import { isTombstoneAt, mainAt, subAt } from './revision.ts';
import type { StoreState } from './state.ts';

export interface KeyValueHash {
  readonly hash: number;
  readonly compactRevision: number;
  readonly revision: number;
  /**
   * Set if no key exists at `revision` and the store was compacted before. Healthy members can then
   * report different hashes: etcd includes whatever a running compaction has not removed yet, and
   * the hash kept from a compaction includes the base only up to etcd 3.5.15.
   */
  readonly isAmbiguous?: true;
}

/** A step takes about 2 ms. A small record costs as much as one of MIN_RECORD_BYTES. */
const STEP_BYTES = 4 << 20;
const MIN_RECORD_BYTES = 2048;

export const ambiguityOf = (compactRevision: number, hasKeys: boolean) =>
  compactRevision > 0 && !hasKeys ? ({ isAmbiguous: true } as const) : undefined;

export function startHash(): Crc32cStream {
  const crc = new Crc32cStream();
  crc.add(utf8FromText('key'));
  return crc;
}

/** A tombstone at `compactRevision` is excluded, because only some etcd versions retain it. */
export function isHashed(
  main: number,
  compactRevision: number,
  isCurrent: boolean,
  isTombstone: boolean,
): boolean {
  return main > compactRevision || (isCurrent && !(isTombstone && main === compactRevision));
}

/** No record may be removed between the steps. New ones are after `revision`. */
export function* hashInSteps(
  { index, keys }: StoreState,
  compactRevision: number,
  revision: number,
): Steps<KeyValueHash> {
  const crc = startHash();
  const run = new RecordRun(crc);
  // If no key exists at `revision`, etcd hashes all that the compaction leaves of the base.
  const hasKeys = index.anyAt(revision);
  const currentAt = hasKeys ? revision : compactRevision;
  for (let from: Uint8Array = EMPTY_BYTES; ;) {
    let spareBytes = STEP_BYTES;
    let next: Uint8Array | undefined;
    keys.forEachInPlace(from, (page, start, valueStart, end, pageCrc, isLast) => {
      const main = mainAt(page, start, valueStart);
      if (spareBytes <= 0) next = copyBytes(page.subarray(start, valueStart));
      if (spareBytes <= 0 || main > revision) {
        run.end(page);
        return false;
      }
      spareBytes -= Math.max(end - start, MIN_RECORD_BYTES);
      const isCurrent =
        main <= compactRevision &&
        index.keeps(keyOfEncoded(page, valueStart, end), currentAt, main, subAt(page, start));
      if (isHashed(main, compactRevision, isCurrent, isTombstoneAt(page, start, valueStart))) {
        run.extend(start, end);
        if (isLast !== false) run.end(page, pageCrc);
      } else run.end(page);
      return true;
    });
    if (next === undefined)
      return {
        hash: crc.value,
        compactRevision,
        revision,
        ...ambiguityOf(compactRevision, hasKeys),
      };
    from = next;
    yield;
  }
}
