// Lists WAL segments and iterates over their records.
import { assert } from '../../../foundation/base/assert.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Disk } from '../../../foundation/base/world.ts';
import { type Codec, decode } from '../../../foundation/wire/codec.ts';
import { DecodeError } from '../../../foundation/wire/reader.ts';
import { UnsyncedTail } from './unsynced-tail.ts';
import { WalMismatchError } from './errors.ts';
import { RecordType, type SegmentName, parseSegmentName } from './format.ts';
import { SegmentReader } from './segment-reader.ts';

/** Describes the end of the WAL. */
export interface WalEnd {
  /** The segments that were read, oldest first. */
  readonly segments: SegmentName[];
  /** The number of valid bytes in the last segment. */
  readonly position: number;
  /** Data before this offset in the last segment is known to be durable. */
  readonly unsyncedFrom: number;
  readonly isTorn: boolean;
  /** The running CRC after the last record. */
  readonly crc: number;
  /** Index of the last entry, or of a later snapshot. */
  readonly lastIndex: number;
}

/** Maps segment names to the offset up to which they have been verified. */
export type VerifiedSegments = ReadonlyMap<string, number>;

export const NONE_VERIFIED: VerifiedSegments = new Map();

/** Handles the reader's current record. Return false to skip the rest of the segment. */
type Visit = (reader: SegmentReader) => boolean | void;

/** Lists the segments in order, ignoring other files. */
export async function listSegments(
  disk: Disk,
  directory: string,
  logger: Logger,
): Promise<SegmentName[]> {
  const segments: SegmentName[] = [];
  for (const name of await disk.list(directory)) {
    const segment = parseSegmentName(name);
    if (segment !== undefined) segments.push(segment);
    else if (!name.endsWith('.tmp') && !name.endsWith('.broken'))
      logger.warn('skipped a file that is not a WAL segment', { path: `${directory}/${name}` });
  }
  return segments;
}

export function checkSequence(directory: string, segments: readonly SegmentName[]): void {
  for (const [i, segment] of segments.entries()) {
    const previous = segments[i - 1];
    if (previous !== undefined && segment.sequence !== previous.sequence + 1)
      throw new WalMismatchError(
        directory,
        `segments between ${previous.name} and ${segment.name} are missing`,
      );
  }
}

/** Reads all records of the segments in order. */
export async function readSegments(
  disk: Disk,
  directory: string,
  segments: SegmentName[],
  visit: Visit,
  sound = NONE_VERIFIED,
): Promise<Omit<WalEnd, 'lastIndex'>> {
  let crc: number | undefined;
  let end = { position: 0, isTorn: false, unsyncedFrom: 0 };
  for (const [i, { name }] of segments.entries()) {
    const { crc: next, ...read } = await readOne(disk, `${directory}/${name}`, visit, {
      isLast: i === segments.length - 1,
      crc,
      verifiedTo: sound.get(name),
    });
    crc = next;
    end = read;
  }
  return { ...end, segments, crc: crc ?? 0 };
}

/** What is known about a segment before reading it. */
interface Known {
  readonly isLast: boolean;
  /** The running CRC from the previous segment. */
  readonly crc?: number | undefined;
  /** The offset up to which it has been verified. */
  readonly verifiedTo?: number | undefined;
}

export async function readOne(
  disk: Disk,
  path: string,
  visit: Visit,
  known: Known,
): Promise<Omit<WalEnd, 'segments' | 'lastIndex' | 'crc'> & { crc: number | undefined }> {
  const file = await disk.open(path, 'read');
  try {
    const reader = new SegmentReader(path, file, known.crc, known.isLast, known.verifiedTo);
    const unsyncedTail = new UnsyncedTail();
    const isTorn = await readSegment(reader, (record) => {
      unsyncedTail.add(record.type, record.recordOffset, record.position);
      return visit(record);
    });
    const { position, crc } = reader;
    assert(unsyncedTail.from <= position, 'only valid records are known to be durable');
    return { position, unsyncedFrom: unsyncedTail.from, isTorn, crc };
  } finally {
    await file.close();
  }
}

/** Returns whether the segment ends in a torn write. */
async function readSegment(reader: SegmentReader, visit: Visit): Promise<boolean> {
  let records = 0;
  for (;;) {
    const step = reader.next();
    if (step === 'fill') {
      await reader.fill();
    } else if (step === 'record') {
      // The header records are durable before the segment is named, so they cannot be torn.
      if (records === 0 && reader.type !== RecordType.Crc)
        reader.fail('the segment does not begin with a checksum record', 0);
      if (records === 1 && reader.type !== RecordType.Metadata)
        reader.fail('the segment has no metadata', reader.recordOffset);
      records++;
      if (visit(reader) === false) return false;
    } else {
      if (records < 2) reader.fail('the segment header is missing');
      return step === 'torn';
    }
  }
}

export function decodeData<T>(reader: SegmentReader, codec: Codec<T>): T {
  try {
    return decode(codec, reader.data);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return reader.fail(`a ${codec.name} cannot be decoded: ${error.message}`, reader.recordOffset);
  }
}
