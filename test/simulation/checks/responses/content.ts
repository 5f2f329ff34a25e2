// The expected content of a response, given its revision.
import { execute, type KvRequest, type KvResponse } from '../model/execute.ts';
import type { KeyStore } from '../model/key-store.ts';
import { respondToRange } from '../model/range.ts';
import { Workspace } from '../model/workspace.ts';
import type {
  DeleteRangeResponse,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  TxnRequest,
  TxnResponse,
} from '../../../../node/src/foundation/wire/gen/rpc.ts';
import { RangeResponse as RangeCodec } from '../../../../node/src/foundation/wire/gen/rpc.ts';
import { textOfDeleteRange, textOfKeyValue, textOfPut, textOfRange, textOfTxn } from '../text.ts';

/** The request succeeded, so none of the conditions for rejecting it held. */
const WITHOUT_REFUSAL = { hasLease: () => true, compactRevision: 0 };

/** Undefined for a correct response; otherwise the actual and expected content. */
export type Mismatch = string | undefined;

const SHOWN_LENGTH = 1_500;

function mismatch(seen: string, expected: string): Mismatch {
  if (seen === expected) return undefined;
  return `answered ${seen.slice(0, SHOWN_LENGTH)}, but it is ${expected.slice(0, SHOWN_LENGTH)}`;
}

function textOfResponse({ kind, request }: KvRequest, response: KvResponse): string {
  // The response always has the type that matches the request.
  if (kind === 'put') return textOfPut(response as PutResponse);
  if (kind === 'deleteRange') return textOfDeleteRange(response as DeleteRangeResponse);
  return textOfTxn(request, response as TxnResponse);
}

/**
 * Checks the response of a write that created `revision` (`hasChanged`) or changed nothing at it.
 */
export function writeMismatch(
  store: KeyStore,
  request: KvRequest,
  response: KvResponse,
  at: { readonly revision: number; readonly hasChanged: boolean },
): Mismatch {
  const before = at.hasChanged ? at.revision - 1 : at.revision;
  const executed = execute(store, before, request, WITHOUT_REFUSAL);
  const seen = textOfResponse(request, response);
  if ('error' in executed) return mismatch(seen, `the error ${executed.error}`);
  if (!hasSameChanges(store, at, executed.changes)) {
    return mismatch(seen, at.hasChanged ? 'not what made this revision' : 'a change');
  }
  return mismatch(seen, textOfResponse(request, executed.response));
}

function hasSameChanges(
  store: KeyStore,
  at: { readonly revision: number; readonly hasChanged: boolean },
  changes: ReturnType<KeyStore['changes']>,
): boolean {
  const text = (list: typeof changes): string =>
    list.map(({ kv, isDelete }) => `${isDelete} ${textOfKeyValue(kv)}`).join('; ');
  return text(changes) === (at.hasChanged ? text(store.changes(at.revision)) : '');
}

export function rangeMismatch(
  store: KeyStore,
  request: RangeRequest,
  response: RangeResponse,
): Mismatch {
  const revision = response.header?.revision ?? 0;
  const seen = textOfRange(request, response);
  if (request.revision > revision) return mismatch(seen, 'the error FutureRev');
  return mismatch(
    seen,
    textOfRange(request, respondToRange(new Workspace(store, revision), request)),
  );
}

/** Checks a read-only transaction. */
export function readTxnMismatch(
  store: KeyStore,
  request: TxnRequest,
  response: TxnResponse,
): Mismatch {
  const at = { revision: response.header?.revision ?? 0, hasChanged: false };
  return writeMismatch(store, { kind: 'txn', request }, response, at);
}

/** Merges a stream's chunks into one response. */
export function joinChunks(chunks: readonly RangeStreamResponse[]): RangeResponse {
  const parts = chunks.map((chunk) => chunk.rangeResponse ?? RangeCodec.create());
  const last = parts.at(-1) ?? RangeCodec.create();
  return { ...last, kvs: parts.flatMap((part) => part.kvs) };
}

export function isReadOnly(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.requestRange !== undefined);
}

/** A transaction is serializable if all its reads are. */
export function isSerializable(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every(
    (op) => op.requestRange?.serializable === true,
  );
}
