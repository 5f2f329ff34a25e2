// etcd's Backend.Hash.
import { type Clock, bytesFromLatin1, crc32c, equalBytes, utf8FromText } from '../../base/index.ts';
import type { Meta } from './meta.ts';
import type { PageStore } from './page-store.ts';
import { bucketsOf } from './scan.ts';
import { forEachInSlices } from './slices.ts';

/** The last one is missing on a member that etcdutl has restored. */
const META_IGNORED = ['term', 'consistent_index', 'storageVersion', 'binnacleFormerMembers'].map(
  utf8FromText,
);

/** etcd's schema.DefaultIgnores: keys that may differ between consistent members. */
const isIgnored = (bucket: string, key: Uint8Array): boolean =>
  bucket === 'meta' && META_IGNORED.some((ignored) => equalBytes(ignored, key));

/** CRC-32C over bucket names, keys and values in order. */
export async function hashBuckets(store: PageStore, meta: Meta, clock: Clock): Promise<number> {
  let hash = 0;
  for (const { name, tree } of bucketsOf(store, meta)) {
    hash = crc32c(hash, bytesFromLatin1(name));
    await forEachInSlices(tree, clock, (key, value) => {
      if (!isIgnored(name, key)) hash = crc32c(crc32c(hash, key), value);
    });
  }
  return hash;
}
