// The content of a .snap file: a checksummed raftpb.Snapshot (etcd
// server/etcdserver/api/snap/snapshotter.go).
import { crc32c } from '../../../foundation/base/crc.ts';
import { decode, encode } from '../../../foundation/wire/codec.ts';
import { Snapshot } from '../../../foundation/wire/gen/raft.ts';
import { ChecksummedSnapshot } from '../../../foundation/wire/gen/snap.ts';

const SUFFIX = '.snap';

const hex = (value: number): string => value.toString(16).padStart(16, '0');

/** `<term>-<index>.snap`, so that names sort chronologically. */
export function snapshotFileName(term: number, index: number): string {
  return `${hex(term)}-${hex(index)}${SUFFIX}`;
}

export function isSnapshotFileName(name: string): boolean {
  return name.endsWith(SUFFIX);
}

const DATABASE_SUFFIX = '.snap.db';

/** `<index>.snap.db`: a database received from the leader. */
export function databaseFileName(index: number): string {
  return `${hex(index)}${DATABASE_SUFFIX}`;
}

/** The inverse of databaseFileName; undefined for other names. */
export function databaseIndexOf(name: string): number | undefined {
  if (!name.endsWith(DATABASE_SUFFIX)) return undefined;
  const digits = name.slice(0, -DATABASE_SUFFIX.length);
  return /^[0-9a-f]{1,16}$/.test(digits) ? Number(`0x${digits}`) : undefined;
}

export function encodeSnapshotFile(snapshot: Snapshot): Uint8Array {
  const data = encode(Snapshot, snapshot);
  return encode(ChecksummedSnapshot, { crc: crc32c(0, data), data });
}

/** @throws Error if the content is invalid */
export function decodeSnapshotFile(content: Uint8Array): Snapshot {
  const { crc, data } = decode(ChecksummedSnapshot, content);
  if (data.length === 0 || crc === 0) throw new Error('the .snap file has no data or no checksum');
  if (crc32c(0, data) !== crc) throw new Error('the .snap file does not match its checksum');
  return decode(Snapshot, data);
}
