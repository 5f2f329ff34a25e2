// Writes keys of a restore point into the running cluster. Every write is conditional on the
// revision that the plan showed, so a concurrent change is never overwritten and an interrupted run
// can be repeated.
import { setTimeout as sleep } from 'node:timers/promises';
import {
  backoffDelayMs,
  NO_LEASE,
  bytesFromLatin1,
  equalBytes,
  messageOf,
  present,
  type LeaseId,
} from '../../../foundation/base/index.ts';
import {
  GrpcStatus,
  compare,
  isEtcdError,
  op,
  type Client,
  type Op,
} from '../../../foundation/client/index.ts';
import { BackupError } from '../../backup/errors.ts';
import { leaseExists, pastValue, type KeyDifference, type PastState } from './difference.ts';

/**
 * `keep` restores deleted keys, `overwrite` also modified ones, and `exact` also deletes those
 * created since.
 */
export const CONFLICT_POLICIES = ['keep', 'overwrite', 'exact'] as const;
/**
 * For keys whose lease no longer exists: grant it again, leave the keys out, or restore them
 * without a lease.
 */
export const LEASE_POLICIES = ['regrant', 'skip', 'detach'] as const;

export interface WritePolicy {
  readonly onConflict: (typeof CONFLICT_POLICIES)[number];
  readonly expiredLeases: (typeof LEASE_POLICIES)[number];
}

export interface WriteReport {
  written: number;
  deleted: number;
  /**
   * Keys (latin1) that a client changed, or whose lease expired, after the comparison. They were
   * left as they are.
   */
  readonly skipped: string[];
}

/** The default --max-txn-ops, and well under the default --max-request-bytes. */
const BATCH = { keys: 128, bytes: 512 * 1024 };
const MAX_FAILURES = 10;
const FIRST_RETRY_MS = 50;
const LONGEST_RETRY_MS = 3_000;
const WRITE_TIMEOUT_MS = 30_000;
const TRANSIENT: readonly unknown[] = [
  GrpcStatus.Unavailable,
  GrpcStatus.DeadlineExceeded,
  GrpcStatus.ResourceExhausted,
];

interface Write {
  readonly difference: KeyDifference;
  readonly key: Uint8Array;
  /** Undefined deletes the key. */
  readonly value: Uint8Array | undefined;
  readonly lease: LeaseId;
}

/** The keys that a policy writes or deletes. */
export function keysToWrite(
  keys: readonly KeyDifference[],
  { onConflict, expiredLeases }: WritePolicy,
): KeyDifference[] {
  return keys.filter(({ change, hasExpiredLease }) => {
    if (hasExpiredLease && expiredLeases === 'skip') return false;
    if (change === 'created') return onConflict === 'exact';
    return change === 'deleted' || onConflict !== 'keep';
  });
}

/** @throws BackupError Member, which reports how many keys were written before the failure */
export async function writeBack(
  past: PastState,
  client: Client,
  keys: readonly KeyDifference[],
  options: WritePolicy & { readonly onProgress?: (done: number, total: number) => void },
): Promise<WriteReport> {
  const wanted = keysToWrite(keys, options);
  const writer = new BatchWriter(past, client, options);
  let done = 0;
  try {
    for (const batch of batchesOf(past, wanted)) {
      await writer.write(batch);
      options.onProgress?.((done += batch.length), wanted.length);
    }
  } catch (error) {
    const { written, deleted } = writer.report;
    throw new BackupError(
      'Member',
      `the restore stopped after ${written + deleted} of ${wanted.length} keys: ${messageOf(error)}. Fix the cause and run the same command again to restore the rest`,
      { cause: error },
    );
  }
  return writer.report;
}

function* batchesOf(past: PastState, keys: readonly KeyDifference[]): Generator<Write[]> {
  let batch: Write[] = [];
  let bytes = 0;
  for (const difference of keys) {
    const { value, lease = NO_LEASE } = pastValue(past, difference.key) ?? {};
    const size = 2 * difference.key.length + (value?.length ?? 0);
    if (batch.length === BATCH.keys || (batch.length > 0 && bytes + size > BATCH.bytes)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push({ difference, key: bytesFromLatin1(difference.key), value, lease });
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

class BatchWriter {
  readonly report: WriteReport = { written: 0, deleted: 0, skipped: [] };
  private readonly past: PastState;
  private readonly client: Client;
  private readonly policy: WritePolicy;
  /** Whether a lease exists, as far as is known. */
  private readonly leases = new Map<LeaseId, boolean>();

  constructor(past: PastState, client: Client, policy: WritePolicy) {
    this.past = past;
    this.client = client;
    this.policy = policy;
  }

  async write(batch: readonly Write[]): Promise<void> {
    let rest = batch;
    for (let failures = 0; rest.length > 0;) {
      try {
        rest = await this.withLeases(rest);
        if (await this.commit(rest)) return rest.forEach((write) => this.count(write));
        rest = await this.withoutChanged(rest);
      } catch (error) {
        if (isTooLarge(error) && rest.length > 1) {
          const half = Math.ceil(rest.length / 2);
          await this.write(rest.slice(0, half));
          return this.write(rest.slice(half));
        }
        if (isEtcdError(error, 'LeaseNotFound')) this.leases.clear();
        else if (!isTransient(error)) throw error;
        if (++failures > MAX_FAILURES) throw error;
        await sleep(backoffDelayMs(failures, FIRST_RETRY_MS, LONGEST_RETRY_MS));
      }
    }
  }

  private async commit(batch: readonly Write[]): Promise<boolean> {
    const operationOf = ({ key, value, lease }: Write): Op<unknown> =>
      value === undefined ? op.delete(key) : op.put(key, value, { lease });
    const { succeeded } = await this.client
      .txn()
      .if(...batch.map((one) => compare.modRevision(one.key, '=', one.difference.modRevision)))
      .thenDo(...batch.map(operationOf))
      .commit({ timeoutMs: WRITE_TIMEOUT_MS });
    return succeeded;
  }

  /**
   * Drops keys that have changed. One that has the wanted value may have been written by an attempt
   * whose response was lost.
   */
  private async withoutChanged(batch: readonly Write[]): Promise<Write[]> {
    const current = await Promise.all(batch.map(({ key }) => this.client.get(key)));
    return batch.filter((write, i) => {
      const now = current[i];
      if ((now?.modRevision ?? 0) === write.difference.modRevision) return true;
      const isDone = now && write.value ? equalBytes(now.value, write.value) : !now && !write.value;
      if (isDone) this.count(write);
      else this.report.skipped.push(write.difference.key);
      return false;
    });
  }

  private async withLeases(batch: readonly Write[]): Promise<Write[]> {
    const unknown = new Set(batch.map(({ lease }) => lease)).difference(this.leases);
    await Promise.all(
      [...unknown]
        .filter((id) => id !== NO_LEASE)
        .map(async (id) => this.leases.set(id, await this.findOrGrant(id))),
    );
    return batch.flatMap((write) => {
      if (this.leases.get(write.lease) !== false) return [write];
      if (this.policy.expiredLeases === 'detach') return [{ ...write, lease: NO_LEASE }];
      this.report.skipped.push(write.difference.key);
      return [];
    });
  }

  private async findOrGrant(id: LeaseId): Promise<boolean> {
    if (this.policy.expiredLeases !== 'regrant') return leaseExists(this.client, id);
    const { ttlSeconds } = present(this.past.leaseTable.lookup(id), 'an attached lease exists');
    await this.client.leases.grant(ttlSeconds, { id }).catch((error: unknown) => {
      if (!isEtcdError(error, 'LeaseExist')) throw error;
    });
    return true;
  }

  private count({ value }: Write): void {
    if (value === undefined) this.report.deleted++;
    else this.report.written++;
  }
}

function isTooLarge(error: unknown): boolean {
  if (isEtcdError(error, 'TooManyOps') || isEtcdError(error, 'RequestTooLarge')) return true;
  return messageOf(error).includes('larger than max');
}

function isTransient(error: unknown): boolean {
  if (isEtcdError(error, 'NoSpace') || isTooLarge(error)) return false;
  if (isEtcdError(error, 'RequestTooManyRequests')) return true;
  return error instanceof Error && 'status' in error && TRANSIENT.includes(error.status);
}
