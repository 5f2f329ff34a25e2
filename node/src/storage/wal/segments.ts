// The files of a log, and the walk through their records.
import type { Logger } from '../../base/logger.ts';
import type { Disk } from '../../base/world.ts';
import { type Codec, decode } from '../../wire/codec.ts';
import { DecodeError } from '../../wire/reader.ts';
import { Doubt } from './doubt.ts';
import { WalMismatchError } from './errors.ts';
import { RecordType, type SegmentName, parseSegmentName } from './format.ts';
import { SegmentReader } from './segment-reader.ts';

/** Where the log ends. */
export interface WalEnd {
  /** The segments that were read, oldest first. */
  readonly segments: SegmentName[];
  /** Bytes of the last segment that are valid. */
  readonly position: number;
  /** What lies before this in the last segment is surely on the disk. */
  readonly doubtFrom: number;
  readonly isTorn: boolean;
  /** The checksum after the last record. */
  readonly crc: number;
  /** Index of the last entry, or of a snapshot beyond it. */
  readonly lastIndex: number;
}

/** Segments that were read through, by name, and how far they were found sound. */
export type SoundSegments = ReadonlyMap<string, number>;

export const NONE_SOUND: SoundSegments = new Map();

/** Handles a record; the reader says where it is. False when that was enough of the segment. */
type Visit = (reader: SegmentReader) => boolean | void;

/** Segments in `folder` in order. Files of other names are left alone. */
export async function listSegments(
  disk: Disk,
  folder: string,
  logger: Logger,
): Promise<SegmentName[]> {
  const segments: SegmentName[] = [];
  for (const name of await disk.list(folder)) {
    const segment = parseSegmentName(name);
    if (segment !== undefined) segments.push(segment);
    else if (!name.endsWith('.tmp') && !name.endsWith('.broken'))
      logger.warn('ignored file in WAL directory', { path: `${folder}/${name}` });
  }
  return segments;
}

export function checkSequence(folder: string, segments: readonly SegmentName[]): void {
  for (const [i, segment] of segments.entries()) {
    const previous = segments[i - 1];
    if (previous !== undefined && segment.sequence !== previous.sequence + 1)
      throw new WalMismatchError(
        folder,
        `segments between ${previous.name} and ${segment.name} are missing`,
      );
  }
}

/** Reads all records of the segments in order. */
export async function readSegments(
  disk: Disk,
  folder: string,
  segments: SegmentName[],
  visit: Visit,
  sound = NONE_SOUND,
): Promise<Omit<WalEnd, 'lastIndex'>> {
  let crc: number | undefined;
  let end = { position: 0, isTorn: false, doubtFrom: 0 };
  for (const [i, { name }] of segments.entries()) {
    const { crc: next, ...read } = await readOne(disk, `${folder}/${name}`, visit, {
      isLast: i === segments.length - 1,
      crc,
      verifiedTo: sound.get(name),
    });
    crc = next;
    end = read;
  }
  return { ...end, segments, crc: crc ?? 0 };
}

/** What is known of a segment before it is read. */
interface Known {
  readonly isLast: boolean;
  /** The checksum that it continues. */
  readonly crc?: number | undefined;
  /** How far it was found sound. */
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
    const doubt = new Doubt();
    const isTorn = await readSegment(reader, (record) => {
      doubt.add(record.type, record.recordOffset, record.position);
      return visit(record);
    });
    const { position, crc } = reader;
    return { position, doubtFrom: doubt.from, isTorn, crc };
  } finally {
    await file.close();
  }
}

/** Returns whether the segment ends in an interrupted write. */
async function readSegment(reader: SegmentReader, visit: Visit): Promise<boolean> {
  let records = 0;
  for (;;) {
    const step = reader.next();
    if (step === 'fill') {
      await reader.fill();
    } else if (step === 'record') {
      // The head of a segment is on the disk before the segment has its name.
      if (records === 0 && reader.type !== RecordType.Crc)
        reader.fail('the segment does not begin with a checksum record', 0);
      if (records === 1 && reader.type !== RecordType.Metadata)
        reader.fail('the segment has no metadata', reader.recordOffset);
      records++;
      if (visit(reader) === false) return false;
    } else {
      if (records < 2) reader.fail('the head of the segment is missing');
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
