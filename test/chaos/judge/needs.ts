// Determines which log entries must have been applied to produce a given response.
import { errorCodeFromText } from '../../../node/src/foundation/base/errors.ts';
import { kvRequestOf } from '../../simulation/checks/responses/responses.ts';
import { isReadOnly, writeMismatch } from '../../simulation/checks/responses/content.ts';
import type { KvResponse } from '../../simulation/checks/model/execute.ts';
import {
  textOfCompaction,
  textOfGrant,
  textOfKv,
  textOfRevoke,
  type LoggedRequest,
} from '../../simulation/checks/model/model.ts';
import {
  KVService,
  LeaseService,
  type CompactionRequest,
  type LeaseGrantResponse,
  type LeaseLeasesResponse,
  type LeaseRevokeRequest,
  type LeaseTimeToLiveResponse,
  type PutRequest,
  type RangeRequest,
  type WatchResponse,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { headerOf, type TapeRecord } from '../record/tape.ts';
import type { LogIndex } from './committed-log.ts';

/**
 * Returns the index of the last entry that a response depends on, or 0 if there is none.
 * @param appliedAtCall the index known to be applied when the request was sent
 */
export function neededBy(record: TapeRecord, log: LogIndex, appliedAtCall: number): number {
  if (record.outcome === 'error') return neededByError(record, log);
  if (record.outcome !== 'ok') return 0;
  const revision = headerOf(record.response)?.revision ?? 0;
  const own = ownEntry(record, log, appliedAtCall, revision);
  return Math.max(log.ofRevision(revision), own, ...leasesIn(record).map((id) => grantOf(log, id)));
}

export function neededByWatch(response: WatchResponse, log: LogIndex): number {
  const { compactRevision } = response;
  const compaction = compactRevision === 0 ? 0 : log.ofCompaction(compactRevision);
  const revisions = response.events.map(({ kv }) => kv?.modRevision ?? 0);
  // All watchers in the load request prev_kv, so it can be missing only if it was compacted.
  const bare = response.events.filter(
    // A put that created its key has no previous value.
    ({ kv, prevKv }) => prevKv === undefined && kv?.version !== 1,
  );
  const compactions = bare.map(({ kv }) => log.ofCompaction(kv?.modRevision ?? 0));
  const revision = Math.max(response.header?.revision ?? 0, ...revisions);
  return Math.max(compaction, ...compactions, log.ofRevision(revision));
}

/** Finds the entry of an acknowledged write. */
function ownEntry(record: TapeRecord, log: LogIndex, after: number, revision: number): number {
  const { path, request } = record;
  const kv = kvRequestOf(record);
  if (kv?.kind === 'txn' && isReadOnly(kv.request)) return 0;
  if (kv !== undefined) {
    const text = textOfKv(kv);
    const { store } = log.model;
    const response = record.response as KvResponse; // a KV request
    const fits = (one: LoggedRequest): boolean => one.text === text && one.revision === revision;
    // Identical requests can report the same revision: one created it, and the others changed
    // nothing.
    return (
      log.take(
        after,
        (one) => fits(one) && writeMismatch(store, kv, response, one) === undefined,
      ) || log.take(after, fits)
    );
  }
  let text: string | undefined;
  // Each path has its own messages.
  if (path === KVService.compact.path) text = textOfCompaction(request as CompactionRequest);
  if (path === LeaseService.leaseRevoke.path) text = textOfRevoke(request as LeaseRevokeRequest);
  if (path === LeaseService.leaseGrant.path) {
    text = textOfGrant(record.response as LeaseGrantResponse);
  }
  return text === undefined ? 0 : log.take(after, (one) => one.text === text);
}

/** The leases that a response shows to exist. */
function leasesIn({ path, response }: TapeRecord): bigint[] {
  // Each path has its own response.
  if (path === LeaseService.leaseTimeToLive.path) {
    const { id, ttl } = response as LeaseTimeToLiveResponse;
    return ttl > 0 ? [id] : [];
  }
  if (path !== LeaseService.leaseLeases.path) return [];
  return (response as LeaseLeasesResponse).leases.map(({ id }) => id);
}

function grantOf(log: LogIndex, id: bigint): number {
  const text = textOfGrant({ id });
  return log.first((one) => one.text === text);
}

/** Handles errors that reveal state, namely that the request's target no longer exists. */
function neededByError({ errorText, path, request }: TapeRecord, log: LogIndex): number {
  const code = errorCodeFromText(errorText ?? '');
  if (code === 'Compacted') {
    // Each path has its own request.
    if (path === KVService.compact.path) {
      return log.ofCompaction((request as CompactionRequest).revision);
    }
    return path === KVService.range.path
      ? log.ofCompaction((request as RangeRequest).revision + 1)
      : 0;
  }
  if (code !== 'LeaseNotFound') return 0;
  let lease = 0n;
  if (path === KVService.put.path) lease = (request as PutRequest).lease;
  if (path === LeaseService.leaseRevoke.path) lease = (request as LeaseRevokeRequest).id;
  const text = textOfRevoke({ id: lease });
  return log.first((one) => one.text === text);
}
