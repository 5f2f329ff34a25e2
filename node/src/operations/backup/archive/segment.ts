// The content of a segment. Blocks are compressed separately, so segments are merged without
// compressing them again, and read one block at a time.
//
//   segment   "BNLOG001" | block | block | … | SHA-256 of the object's name and all of the above.
//             If there is a key, the whole segment is then sealed.
//   block     length u32be | gzip(entry | entry | …)
//   entry     length u32be | raftpb.Entry
import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { timestampOf } from '../../../store/apply/index.ts';
import { messageOf, present } from '../../../foundation/base/index.ts';
import { decode, Writer } from '../../../foundation/wire/index.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import type { Destination } from '../destinations/destination.ts';
import { decryptionKey, open, seal, type SealingKey } from '../encryption.ts';
import { BackupError, isBackupError, unlessImmutable } from '../errors.ts';
import { streamOf } from '../pieces.ts';
import { damageMarker, segmentObject, type Point, type SegmentInfo } from './names.ts';

const MAGIC = Buffer.from('BNLOG001');
const LENGTH_BYTES = 4;
const CHECKSUM_BYTES = 32;
const BLOCK_BYTES = 4 * 1024 ** 2;

/** Undefined unless the entry is a timestamp entry. */
export function pointOf(entry: Entry): Point | undefined {
  const timestamp = timestampOf(entry);
  if (timestamp === undefined) return undefined;
  const { id, timeMs, revision } = timestamp;
  return { index: entry.index, id: id.toString(16).padStart(16, '0'), timeMs, revision };
}

/** @param entries consecutive, starting and ending with a timestamp entry */
export function describeEntries(
  timeline: string,
  entries: readonly Entry[],
  key: SealingKey | undefined,
): SegmentInfo {
  const points = entries.flatMap((entry) => pointOf(entry) ?? []);
  return {
    timeline,
    first: present(points[0], 'a segment starts with a timestamp'),
    last: present(points.at(-1), 'a segment ends with a timestamp'),
    minTimeMs: points.reduce((min, { timeMs }) => Math.min(min, timeMs), Infinity),
    maxTimeMs: points.reduce((max, { timeMs }) => Math.max(max, timeMs), 0),
    isMerged: false,
    keyId: key?.id,
  };
}

export function compressEntries(entries: readonly Entry[]): Uint8Array[] {
  const blocks: Uint8Array[] = [];
  let from = 0;
  let bytes = 0;
  for (const [i, entry] of entries.entries()) {
    bytes += LENGTH_BYTES + Entry.sizeOf(entry);
    if (bytes < BLOCK_BYTES && i < entries.length - 1) continue;
    blocks.push(compressBlock(entries.slice(from, i + 1), bytes));
    from = i + 1;
    bytes = 0;
  }
  return blocks;
}

function compressBlock(entries: readonly Entry[], bytes: number): Uint8Array {
  const block = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const entry of entries) {
    const length = Entry.sizeOf(entry);
    at = block.writeUInt32BE(length, at);
    Entry.write(entry, new Writer(block.subarray(at, at + length)));
    at += length;
  }
  return gzipSync(block, { level: 1 });
}

/** @throws BackupError Damaged */
export function decompressBlock(block: Uint8Array, object: string): Entry[] {
  try {
    return split(gunzipSync(block)).map((bytes) => decode(Entry, bytes));
  } catch (error) {
    throw new DamagedSegment(object, messageOf(error));
  }
}

/**
 * Uploads a segment.
 * @throws BackupError Destination, Damaged
 */
export async function writeSegment(
  destination: Destination,
  segment: SegmentInfo,
  blocks: readonly Uint8Array[],
  key: SealingKey | undefined,
): Promise<void> {
  const object = segmentObject(segment);
  const body = Buffer.concat([MAGIC, ...blocks.flatMap((block) => [lengthOf(block), block])]);
  const plain = Buffer.concat([body, checksum(object, body)]);
  const stored = key === undefined ? plain : await collect(seal(streamOf(plain), key, object));
  // An earlier attempt or another archiver has stored the same entries, unless that object is
  // damaged.
  if (!(await unlessImmutable(destination.put(object, stored))))
    await readSegment(destination, segment, key);
}

/**
 * Downloads a segment and returns its compressed blocks.
 * @throws BackupError Damaged, Key, NotFound, Destination
 */
export async function readSegment(
  destination: Destination,
  segment: SegmentInfo,
  key: SealingKey | undefined,
): Promise<Uint8Array[]> {
  const object = segmentObject(segment);
  const { keyId } = segment;
  const ownKey = keyId === undefined ? undefined : decryptionKey(key, keyId, object);
  const stored = await destination.get(object);
  try {
    const plain =
      ownKey === undefined
        ? Buffer.from(stored.buffer, stored.byteOffset, stored.length)
        : await collect(open(streamOf(stored), ownKey, object));
    const body = plain.subarray(0, -CHECKSUM_BYTES);
    if (!checksum(object, body).equals(plain.subarray(-CHECKSUM_BYTES))) {
      throw new Error('its checksum does not match');
    }
    if (!MAGIC.equals(body.subarray(0, MAGIC.length))) throw new Error('its format is unknown');
    return split(body.subarray(MAGIC.length));
  } catch (error) {
    if (isBackupError(error, 'Key')) throw error;
    throw new DamagedSegment(object, messageOf(error));
  }
}

export class DamagedSegment extends BackupError {
  readonly object: string;

  constructor(object: string, reason: string) {
    super(
      'Damaged',
      `archive segment ${object} is damaged: ${reason}. Choose a point before it, or after the next base backup`,
    );
    this.object = object;
  }
}

/**
 * Makes the damage visible in a listing, so that nothing reports the segment as restorable.
 * @throws BackupError Destination
 */
export async function markDamaged(destination: Destination, object: string): Promise<void> {
  const text =
    'This segment failed its checksum. Delete this marker after replacing the segment.\n';
  await unlessImmutable(destination.put(damageMarker(object), Buffer.from(text)));
}

/** Splits a sequence of length-prefixed items. */
function split(bytes: Buffer): Uint8Array[] {
  const items: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = at + LENGTH_BYTES;
    at = start + bytes.readUInt32BE(at);
    if (at > bytes.length) throw new Error('it is truncated');
    items.push(new Uint8Array(bytes.buffer, bytes.byteOffset + start, at - start));
  }
  return items;
}

function lengthOf(block: Uint8Array): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(block.length);
  return length;
}

function checksum(object: string, body: Uint8Array): Buffer {
  return createHash('sha256').update(object).update(body).digest();
}

async function collect(content: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of content) chunks.push(chunk);
  return Buffer.concat(chunks);
}
