// Fixtures for the backend tests.
import {
  type Clock,
  EMPTY_BYTES,
  SILENT_LOGGER,
  bytesFromLatin1,
  concatBytes,
  latin1FromBytes,
} from '../../../../foundation/base/index.ts';
import type { Disk } from '../../../../foundation/base/index.ts';
import { FakeClock } from '../../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../../foundation/base/testing/memory-disk.ts';
import { Backend } from '../backend.ts';
import type { BackendOptions } from '../options.ts';
import type { BackendSnapshot } from '../snapshot.ts';

export interface World {
  readonly disk: Disk;
  readonly clock: Clock;
}

/** Bucket → key → value, all latin1. */
export type Content = Map<string, Map<string, string>>;

/** Small pages produce deep trees from few keys. */
export const TEST_PAGE_BYTES = 1024;

export function openBackend(world: World, options: Partial<BackendOptions> = {}): Promise<Backend> {
  return Backend.open(world, '/db', {
    logger: SILENT_LOGGER,
    pageBytes: TEST_PAGE_BYTES,
    ...options,
  });
}

export const BUCKETS = ['alarm', 'key', 'lease', 'meta'] as const;

/** The content of the non-empty buckets in `BUCKETS`. */
export function contentOf(backend: Backend): Content {
  const content: Content = new Map();
  for (const name of BUCKETS) {
    const pairs = new Map<string, string>();
    backend.bucket(name).forEach(EMPTY_BYTES, undefined, (key, value) => {
      pairs.set(latin1FromBytes(key), latin1FromBytes(value));
    });
    if (pairs.size > 0) content.set(name, pairs);
  }
  return content;
}

/** A key that sorts in numeric order. */
export function numbered(i: number): Uint8Array {
  return bytesFromLatin1(`k${String(i).padStart(8, '0')}`);
}

/** Writes the snapshot to a new disk as a standalone database. */
export async function copyOf(snapshot: BackendSnapshot): Promise<{ world: World; size: number }> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of snapshot.read()) chunks.push(chunk);
  const bytes = concatBytes(chunks);
  const disk = new MemoryDisk();
  disk.setContent('/db', bytes);
  return { world: { disk, clock: new FakeClock() }, size: bytes.length };
}
