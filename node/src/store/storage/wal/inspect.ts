// Read-only queries that startup and tools run on a WAL before replaying it.
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Disk } from '../../../foundation/base/world.ts';
import { HardState } from '../../../foundation/wire/gen/raft.ts';
import { Snapshot } from '../../../foundation/wire/gen/record.ts';
import { WalMismatchError } from './errors.ts';
import { RecordType, type SegmentName } from './format.ts';
import { SegmentReader } from './segment-reader.ts';
import {
  type VerifiedSegments,
  listSegments,
  checkSequence,
  readSegments,
  readOne,
  decodeData,
} from './segments.ts';

/**
 * Reads only the first segment's metadata, which identifies the member.
 * @throws WalCorruptError, WalMismatchError
 */
export async function readMetadata(
  disk: Disk,
  directory: string,
  logger: Logger,
): Promise<Uint8Array> {
  const [first] = await listSegments(disk, directory, logger);
  if (first === undefined) throw new WalMismatchError(directory, 'it has no segment');
  const path = `${directory}/${first.name}`;
  const file = await disk.open(path, 'read');
  try {
    const reader = new SegmentReader(path, file, undefined, false);
    for (;;) {
      const step = reader.next();
      if (step === 'fill') await reader.fill();
      else if (step !== 'record') return reader.fail('the segment has no metadata');
      else if (reader.type === RecordType.Metadata) return reader.data.slice();
    }
  } finally {
    await file.close();
  }
}

/**
 * Whether the WAL holds state that the member may have shared with peers: a snapshot, or a hard
 * state, which is synced together with its entries. Stops at the first one.
 * @throws WalCorruptError
 */
export async function readHasBegun(
  disk: Disk,
  directory: string,
  logger: Logger,
): Promise<boolean> {
  let hasBegun = false;
  const [first] = await listSegments(disk, directory, logger);
  if (first === undefined) return false;
  await readSegments(disk, directory, [first], (reader) => {
    if (reader.type === RecordType.State) hasBegun ||= decodeData(reader, HardState).term > 0;
    else if (reader.type === RecordType.Snapshot)
      hasBegun ||= decodeData(reader, Snapshot).index > 0;
    return !hasBegun;
  });
  return hasBegun;
}

/** The committed snapshots recorded in the WAL, oldest first. */
export async function readValidSnapshots(
  disk: Disk,
  directory: string,
  logger: Logger,
): Promise<Snapshot[]> {
  const segments = await listSegments(disk, directory, logger);
  checkSequence(directory, segments);
  const snapshots: Snapshot[] = [];
  let commitIndex = 0;
  await readSegments(disk, directory, segments, (reader) => {
    if (reader.type === RecordType.State) commitIndex = decodeData(reader, HardState).commit;
    if (reader.type !== RecordType.Snapshot) return;
    const snapshot = decodeData(reader, Snapshot);
    const at = segments.findIndex(({ name }) => reader.path === `${directory}/${name}`);
    if (!isAbandoned(snapshot, segments.slice(at + 1))) snapshots.push(snapshot);
  });
  return validOf(snapshots, commitIndex);
}

/**
 * A member that stops between the record of a received snapshot and its commit index ignores the
 * snapshot, and may then catch up from the leader's log. A later segment that begins at or below
 * the snapshot's index shows this. Replay would start at that segment and never see the record.
 */
function isAbandoned(snapshot: Snapshot, laterSegments: readonly SegmentName[]): boolean {
  return laterSegments.some(({ index }) => index <= snapshot.index);
}

/** Sorts by index, because etcd may record a local snapshot after a newer one that it received. */
function validOf(snapshots: readonly Snapshot[], commitIndex: number): Snapshot[] {
  return snapshots.filter(({ index }) => index <= commitIndex).sort((a, b) => a.index - b.index);
}

/**
 * Finds the newest valid snapshot. Reads segments from newest to oldest and stops at the one that
 * covers the snapshot's index. Also returns the verified offsets, so that replay can skip those
 * checksums.
 * @throws WalCorruptError, WalMismatchError
 */
export async function readNewestSnapshot(
  disk: Disk,
  directory: string,
  logger: Logger,
): Promise<{ snapshot: Snapshot | undefined; sound: VerifiedSegments }> {
  const segments = await listSegments(disk, directory, logger);
  checkSequence(directory, segments);
  const sound = new Map<string, number>();
  let commitIndex: number | undefined;
  let newest: Snapshot | undefined;
  for (const segment of segments.toReversed()) {
    const { name, index } = segment;
    const snapshots: Snapshot[] = [];
    let lastCommit: number | undefined;
    const visit = (reader: SegmentReader): void => {
      if (reader.type === RecordType.Snapshot) snapshots.push(decodeData(reader, Snapshot));
      else if (reader.type === RecordType.State) lastCommit = decodeData(reader, HardState).commit;
    };
    const isLast = segment === segments.at(-1);
    const { position } = await readOne(disk, `${directory}/${name}`, visit, { isLast });
    sound.set(name, position);
    // Each segment starts with the previous segment's hard state, if there is one.
    commitIndex ??= lastCommit;
    const later = segments.slice(segments.indexOf(segment) + 1);
    const best = validOf(snapshots, commitIndex ?? 0).findLast((one) => !isAbandoned(one, later));
    if (best !== undefined && best.index >= (newest?.index ?? 0)) newest = best;
    if (newest !== undefined && index <= newest.index) break;
  }
  return { snapshot: newest, sound };
}
