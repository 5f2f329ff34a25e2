// The parts in which members compare their databases, and the request for a part's hash. Each part
// takes a fraction of a second, so a check never delays compaction or defragmentation, and can be
// interrupted by them.
import { textFromUtf8 } from '../../../foundation/base/index.ts';

export const CHUNK_BYTES = 4 * 1024 * 1024;

/**
 * These parts have no revisions, so members can compare them only while nothing changes them. To
 * change what a part covers, give it a new name, because different versions run in one cluster.
 */
export const STATE_PARTS = [
  'revision',
  'compaction',
  'leases',
  'permissions',
  'passwords',
  'members',
  'alarms',
] as const;
export type StatePart = { readonly name: (typeof STATE_PARTS)[number] };

/** The records with revisions in [from, to). Without `to`, as many as fit in one part. */
export interface KeysPart {
  readonly name: 'keys';
  readonly from: number;
  readonly to?: number | undefined;
}

export type Part = StatePart | KeysPart;

export interface HashRequest {
  readonly part: Part;
  /** The sender's applied index, which the peer must have reached. */
  readonly index: number;
  /** Records that a compaction at this revision removes are skipped. */
  readonly compactRevision: number;
  /** The sender's hash. A peer whose hash differs checks its own data immediately. */
  readonly hash?: number | undefined;
  /** For passwords: the hash of the salts. Only members with the same salts can compare them. */
  readonly salts?: number | undefined;
  /** A snapshot is waiting, so the CPU budget does not apply. */
  readonly isUrgent: boolean;
}

export function partText(part: Part): string {
  if (part.name !== 'keys') return part.name;
  return `the keys at revisions ${part.from} to ${(part.to ?? part.from + 1) - 1}`;
}

export const isInteger = (value: unknown): value is number => Number.isSafeInteger(value);

/** The fields of a JSON object. Empty for any other input. */
export function fieldsIn(body: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(textFromUtf8(body) ?? '') as object) }; // callers validate each field
  } catch {
    return {};
  }
}

/** Undefined if the body is not a valid request. */
export function hashRequestIn(body: Uint8Array): HashRequest | undefined {
  const { part: given, index, compactRevision, hash, salts, isUrgent } = fieldsIn(body);
  const part = partIn({ ...(given as object) });
  if (part === undefined || !isInteger(index) || !isInteger(compactRevision)) return undefined;
  if (hash !== undefined && !isInteger(hash)) return undefined;
  if (salts !== undefined && !isInteger(salts)) return undefined;
  return { part, index, compactRevision, hash, salts, isUrgent: isUrgent === true };
}

export function partIn({ name, from, to }: Readonly<Record<string, unknown>>): Part | undefined {
  if (name === 'keys')
    return isInteger(from) && isInteger(to) && from >= 0 && to > from
      ? { name, from, to }
      : undefined;
  const known = STATE_PARTS.find((one) => one === name);
  return known && { name: known };
}
