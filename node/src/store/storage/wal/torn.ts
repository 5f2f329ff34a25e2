// Distinguishes a torn write, which is repaired, from corruption, which is an error.
//
// After a power failure, each 512-byte sector of a write is either complete or untouched (zeros, or
// past the end of the file). A length field never crosses a sector, so it is correct or zero, and a
// torn record contains a zero sector or extends past the end of the file. etcd checks only for
// zeros (isTornEntry in decoder.go), so a bit flip in a length makes it truncate the rest of the
// log. This code also compares the length with the record's own fields.
import { FRAME_BYTES, SECTOR_BYTES, type RecordHeader, readRecordHeader } from './format.ts';

/** An unreadable frame. `bytes` runs from its length field to the end of the frame or file. */
export interface DamagedFrame {
  readonly bytes: Uint8Array;
  /** Offset of the frame in its file. */
  readonly offset: number;
  /** The value of the length field. */
  readonly recordBytes: number;
  readonly isCutOff: boolean;
}

export function isTornWrite(frame: DamagedFrame): boolean {
  if (contradictsLength(frame)) return false;
  return frame.isCutOff || hasZeroSector(frame.bytes, frame.offset);
}

/** Whether the record's header was written but is invalid or disagrees with the length field. */
function contradictsLength(frame: DamagedFrame): boolean {
  const { bytes } = frame;
  const header: RecordHeader = { type: 0, crc: 0, dataStart: 0, dataBytes: -1 };
  const isReadable = readRecordHeader(bytes, FRAME_BYTES, bytes.length, header);
  const headerEnd = isReadable ? header.dataStart : FRAME_BYTES + MAX_HEADER_BYTES;
  // If there is no data field, the parser also examined the byte where it would start.
  if (isLost(frame, isReadable && header.dataBytes >= 0 ? headerEnd : headerEnd + 1)) return false;
  return (
    !isReadable || headerEnd - FRAME_BYTES + Math.max(0, header.dataBytes) !== frame.recordBytes
  );
}

/** Maximum size of the type, the crc, and the data field's tag and length. */
const MAX_HEADER_BYTES = 16;

/** Whether a sector that overlaps bytes [8, headerEnd) of the frame is missing or zero. */
function isLost(frame: DamagedFrame, headerEnd: number): boolean {
  const { bytes, offset } = frame;
  if (bytes.length < headerEnd && frame.isCutOff) return true;
  // The length field's sector was written, so only the next sector can be missing.
  const nextSector = SECTOR_BYTES - (offset % SECTOR_BYTES);
  return (
    nextSector < Math.min(headerEnd, bytes.length) &&
    isZero(bytes, nextSector, nextSector + SECTOR_BYTES)
  );
}

function hasZeroSector(bytes: Uint8Array, offset: number): boolean {
  let start = FRAME_BYTES;
  while (start < bytes.length) {
    const end = Math.min(start + SECTOR_BYTES - ((offset + start) % SECTOR_BYTES), bytes.length);
    if (isZero(bytes, start, end)) return true;
    start = end;
  }
  return false;
}

/** Whether the bytes that exist in [start, end) are all zero. */
export function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  const last = Math.min(end, bytes.length);
  let at = start;
  // Compare by words, because the unused part of a segment can be 60 MB.
  for (; at < last && (bytes.byteOffset + at) % 4 !== 0; at++) if (bytes[at] !== 0) return false;
  const count = Math.max(0, last - at) >>> 2;
  const words = count === 0 ? [] : new Uint32Array(bytes.buffer, bytes.byteOffset + at, count);
  for (let i = 0; i < count; i++) if (words[i] !== 0) return false;
  for (at += 4 * count; at < last; at++) if (bytes[at] !== 0) return false;
  return true;
}
