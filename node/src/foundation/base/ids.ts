// IDs use all 64 bits, so they are bigint. Counters (term, index, revision) are number.

export type MemberId = bigint;
export type ClusterId = bigint;
export type LeaseId = bigint;
export type WatchId = bigint;
export type RequestId = bigint;

/** Raft's value for "no leader" and "no vote". */
export const NO_MEMBER: MemberId = 0n;
export const NO_LEASE: LeaseId = 0n;

/** etcd's ID format in logs, URLs and errors: lower-case hex without padding. */
export function formatId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** The inverse of formatId; undefined for invalid text. */
export function parseId(text: string): bigint | undefined {
  return /^[0-9a-fA-F]{1,16}$/.test(text) ? BigInt(`0x${text}`) : undefined;
}
