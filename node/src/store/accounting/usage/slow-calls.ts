// Adds the caller, the keys and a latency breakdown to the log line for a slow call.
// rpc/slow-calls.ts logs its method, duration and status.
import { durationText, textFromUtf8, type CallContext } from '../../../foundation/base/index.ts';
import type { AccessControl } from '../../api/index.ts';
import { isReadOnly, txnOperations } from '../../apply/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { TxnRequest } from '../../../foundation/wire/gen/rpc.ts';
import type { RequestStages } from './request-stages.ts';

/** Limits on the characters logged per key, and on the keys logged per transaction. */
const MAX_KEY_TEXT = 200;
const MAX_KEYS = 3;

interface Ranged {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

export function slowCallFields(
  call: CallContext,
  durationMs: number,
  stages: RequestStages,
  access: Pick<AccessControl, 'nameOf'>,
): Record<string, unknown> {
  const request = requestOf(call.pendingRequest);
  // A transaction often compares, writes and reads the same key.
  const keys = [...new Set(rangesOf(request).map(rangeText))];
  const user = access.nameOf(call);
  const certificate = call.certificateCommonName ?? '';
  const usesStore = keys.length > 0 || isProposal(call.pendingRequest);
  const times = isReading(request) ? stages.ofRead(durationMs) : stages.ofWrite(durationMs);
  return {
    remote: call.remoteAddress,
    ...(user !== '' && { user }),
    ...(certificate !== '' && { certificate }),
    ...(keys.length > 0 && { keys: keys.slice(0, MAX_KEYS) }),
    ...(keys.length > MAX_KEYS && { 'more-keys': keys.length - MAX_KEYS }),
    ...(usesStore &&
      Object.fromEntries(
        Object.entries(times).map(([name, ms]) => [name, durationText(round(ms))]),
      )),
  };
}

const isProposal = (pending: unknown): pending is Uint8Array => pending instanceof Uint8Array;

/** An in-flight write is available only as its encoded proposal. */
function requestOf(pending: unknown): object {
  if (!isProposal(pending)) return typeof pending === 'object' && pending !== null ? pending : {};
  const { put, deleteRange, txn } = decode(InternalRaftRequest, pending);
  return put ?? deleteRange ?? txn ?? {};
}

const isTxn = (request: object): request is TxnRequest =>
  'success' in request && 'compare' in request;
const isReading = (request: object): boolean =>
  isTxn(request) ? isReadOnly(request) : 'serializable' in request;

/** The keys and ranges in the request, in order. */
function rangesOf(request: object): Ranged[] {
  if (isTxn(request)) return txnOperations(request).filter(({ branch }) => branch !== 'failure');
  const hasKey = 'key' in request && request.key instanceof Uint8Array;
  return hasKey ? [request as Ranged] : [];
}

function rangeText({ key, rangeEnd }: Ranged): string {
  const from = keyText(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return from;
  return `${from} … ${rangeEnd.length === 1 && rangeEnd[0] === 0 ? '' : keyText(rangeEnd)}`;
}

const keyText = (key: Uint8Array): string => {
  const text = textFromUtf8(key) ?? `0x${Buffer.from(key).toString('hex')}`;
  return text.length > MAX_KEY_TEXT ? `${text.slice(0, MAX_KEY_TEXT)}…` : text;
};

const round = (ms: number): number => Math.round(ms * 1000) / 1000;
