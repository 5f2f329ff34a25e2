// etcd's Backend.Hash.
import {
  Crc32cStream,
  EMPTY_BYTES,
  bytesFromLatin1,
  copyBytes,
  equalBytes,
} from '../../../foundation/base/index.ts';
import {
  SLICE_MS,
  runInSlices,
  utf8FromText,
  type Clock,
  type Steps,
} from '../../../foundation/base/index.ts';
import type { Meta } from './meta.ts';
import type { PageStore } from './page-store.ts';
import { RecordRun } from './record-run.ts';
import { bucketsOf } from './scan.ts';

/** The last one is missing on a member that etcdutl has restored. */
const META_IGNORED = ['term', 'consistent_index', 'storageVersion', 'binnacleFormerMembers'].map(
  utf8FromText,
);

/** etcd's schema.DefaultIgnores: keys of the `meta` bucket that may differ between members. */
const isIgnored = (key: Uint8Array): boolean =>
  META_IGNORED.some((ignored) => equalBytes(ignored, key));

/** A step takes about a millisecond. A small record costs as much as one of MIN_RECORD_BYTES. */
const STEP_BYTES = 2 << 20;
const MIN_RECORD_BYTES = 1024;

/** CRC-32C over bucket names, keys and values in order. */
export const hashBuckets = (store: PageStore, meta: Meta, clock: Clock): Promise<number> =>
  runInSlices(hashInSteps(store, meta), clock, SLICE_MS);

function* hashInSteps(store: PageStore, meta: Meta): Steps<number> {
  const crc = new Crc32cStream();
  const run = new RecordRun(crc);
  for (const { name, tree } of bucketsOf(store, meta)) {
    crc.add(bytesFromLatin1(name));
    for (let from: Uint8Array | undefined = EMPTY_BYTES; from !== undefined; yield) {
      const first: Uint8Array = from;
      let spareBytes = STEP_BYTES;
      from = undefined;
      tree.forEachInPlace(first, (page, start, valueStart, end, pageCrc, isLast) => {
        if (spareBytes <= 0) from = copyBytes(page, start, valueStart);
        if (spareBytes <= 0 || (name === 'meta' && isIgnored(page.subarray(start, valueStart)))) {
          run.end(page);
          return spareBytes > 0;
        }
        spareBytes -= Math.max(end - start, MIN_RECORD_BYTES);
        run.extend(start, end);
        if (isLast !== false) run.end(page, pageCrc);
        return true;
      });
    }
  }
  return crc.value;
}
