// Names the keys whose latest change was in a lost page.
import {
  compareBytes,
  latin1FromBytes,
  bytesFromLatin1,
  type Disk,
} from '../../../foundation/base/index.ts';
import {
  isTombstone,
  mainOf,
  revisionBytes,
  revisionsInCheckpoint,
  type KeyRevision,
  type MvccStore,
} from '../../../store/storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import type { Gap } from './merge.ts';

export interface LostKey {
  readonly key: Uint8Array;
  readonly revision: number;
  /** The earlier revision that the key has in the result. Undefined if the key is missing there. */
  readonly revertsTo: number | undefined;
}

export interface LostKeys {
  readonly keys: readonly LostKey[];
  /** Whether the names come from an index checkpoint, and not from the damaged pages themselves. */
  readonly isExact: boolean;
}

/** @param store has the salvaged data */
export async function lostKeys(
  disk: Disk,
  checkpoints: readonly string[],
  gaps: readonly Gap[],
  store: MvccStore,
): Promise<LostKeys> {
  if (gaps.length === 0) return { keys: [], isExact: true };
  for (const path of checkpoints) {
    const latest = await fromCheckpoint(disk, path, gaps);
    if (latest !== undefined) return { keys: affected(latest, store), isExact: true };
  }
  const latest = new Map(gaps.flatMap(fromRemains).map((one) => [one.key, one]));
  return { keys: affected(latest.values(), store), isExact: false };
}

const contains = ({ after, before }: Gap, revision: Uint8Array): boolean =>
  (after === undefined || compareBytes(revision, after) > 0) &&
  // A tombstone's key has a suffix.
  (before === undefined || compareBytes(revision, before.subarray(0, revision.length)) < 0);

/** Undefined if the checkpoint knows nothing about the gaps. */
async function fromCheckpoint(
  disk: Disk,
  path: string,
  gaps: readonly Gap[],
): Promise<Iterable<KeyRevision> | undefined> {
  if (!(await disk.exists(path))) return undefined;
  const file = await disk.open(path, 'read');
  try {
    let latest: Map<string, KeyRevision> | undefined;
    // The revisions of one key ascend.
    for (const one of revisionsInCheckpoint(file)) {
      const revision = revisionBytes(one.main, one.sub);
      if (gaps.some((gap) => contains(gap, revision))) (latest ??= new Map()).set(one.key, one);
      else latest?.delete(one.key);
    }
    return latest?.values();
  } finally {
    await file.close();
  }
}

function fromRemains(gap: Gap): KeyRevision[] {
  return gap.remains.flatMap(({ key: revision, value }) => {
    try {
      if (!contains(gap, revision)) return [];
      const key = latin1FromBytes(decode(KeyValue, value).key);
      return [{ key, main: mainOf(revision), sub: 0, isDeleted: isTombstone(revision) }];
    } catch {
      return []; // the damage is in this record
    }
  });
}

function affected(latest: Iterable<KeyRevision>, store: MvccStore): LostKey[] {
  return [...latest].flatMap(({ key: name, main, isDeleted }) => {
    const key = bytesFromLatin1(name);
    const encoded = store.encodedAt(name, store.revision);
    const revertsTo = encoded && decode(KeyValue, encoded).modRevision;
    const isCurrent = revertsTo === undefined ? isDeleted : revertsTo >= main;
    return isCurrent ? [] : [{ key, revision: main, revertsTo }];
  });
}
