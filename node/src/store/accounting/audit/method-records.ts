// Applies the policy to decide whether a request is recorded, and which of its keys and values
// appear in the record.
import { concatBytes, formatId, type KeyChanges } from '../../../foundation/base/index.ts';
import { EncodedMessage, encode } from '../../../foundation/wire/index.ts';
import type {
  LeaseGrantResponse,
  MemberAddResponse,
  TxnResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { includesKey } from '../requests/key-range.ts';
import type { ApiMethod } from '../requests/methods.ts';
import { RequestRecord, type RecordFormat, type RequestScope } from './call-records.ts';
import type { Caller } from './caller.ts';
import { messageText } from './message-text.ts';
import { MethodVerbs, changesText, type AuditedOperation } from './operations.ts';
import { Level, type Policy } from './policy.ts';
import type { Records } from './records.ts';

/**
 * At the `metadata` level, these requests are described by their keys alone. Others are recorded in
 * full, without values.
 */
const DESCRIBED_BY_KEYS = new Set(['get', 'put', 'delete', 'txn', 'watch']);

/**
 * Outcomes that only the response shows, as fields with a leading comma. The response may already
 * be encoded.
 */
const OUTCOMES: Readonly<Record<string, (response: unknown) => string>> = {
  txn: (response) => {
    const { succeeded } = response as Partial<TxnResponse>;
    return succeeded === undefined ? '' : `,"succeeded":${succeeded}`;
  },
  'lease-grant': (response) => `,"lease":"${formatId((response as LeaseGrantResponse).id)}"`,
  'member-add': (response) => {
    const { member } = response as MemberAddResponse;
    return member === undefined ? '' : `,"addedMember":"${formatId(member.id)}"`;
  },
};

export class MethodRecords implements RecordFormat {
  readonly verb: string;
  readonly records: Records;
  readonly isStream: boolean;
  readonly outcome: ((response: unknown) => string) | undefined;
  private readonly method: ApiMethod;
  private readonly verbs: MethodVerbs;

  constructor(method: ApiMethod, records: Records) {
    this.method = method;
    this.verb = method.verb;
    this.records = records;
    this.isStream = method.registration.kind === 'bidiStream';
    this.outcome = OUTCOMES[method.verb];
    this.verbs = new MethodVerbs(method);
  }

  /**
   * Returns undefined if the policy excludes the request. The record does not retain the request's
   * bytes.
   */
  begin(policy: Policy, caller: Caller, request: ClientRequest): RequestRecord | undefined {
    const { verbs } = this;
    const operations = request.operations.map(verbs.describe);
    let level: Level =
      operations.length === 0
        ? policy.levelOf(caller.name, verbs.ofRequest, undefined)
        : Level.none;
    let hidden = 0;
    for (const operation of operations) {
      const own = policy.levelOf(caller.name, operation.verbs, operation);
      if (own > level) level = own;
      if (own === Level.none) hidden++;
    }
    if (level === Level.none) return undefined;
    const isShown = (one: AuditedOperation): boolean =>
      policy.levelOf(caller.name, one.verbs, one) > Level.none;
    const shown = hidden === 0 ? operations : operations.filter(isShown);
    const scope = { policy, caller, operations, level };
    const record = new RequestRecord(this, request.call, scope, shown);
    if (!DESCRIBED_BY_KEYS.has(this.verb) || level >= Level.request)
      record.includeRequest(request.message);
    const writesKeys = operations.length > 0 || request.revokedLease !== undefined;
    if (writesKeys && !this.method.isReading) request.onApplied(record.applied.bind(record));
    return record;
  }

  messageField(
    name: 'request' | 'response',
    message: unknown,
    scope: RequestScope,
    wanted: Level,
  ): string {
    const codec = this.method.registration.method[name];
    // Encoding a message that is already encoded would release its memory.
    const bytes =
      message instanceof EncodedMessage ? concatBytes(message.parts) : encode(codec, message);
    const text = messageText(codec.name, bytes, (key) => showsValue(scope, key, wanted));
    return text === '{}' ? '' : `,"${name}":${text}`;
  }

  changesField(changes: KeyChanges, { policy, caller }: RequestScope): string {
    return changesText(
      changes,
      (key, action) =>
        policy.levelOf(caller.name, this.verbs.of(action), { key, end: '' }) > Level.none,
    );
  }
}

/**
 * A value is logged only if every operation that it may belong to allows it. The value of a range
 * comparison or a campaign belongs to the whole range, not only to its first key.
 * @param key '' if the message has none
 */
function showsValue(scope: RequestScope, key: string, wanted: Level): boolean {
  const { policy, caller, operations, level } = scope;
  const isWanted = (one: AuditedOperation): boolean => {
    if (key === '' || (one.key === key && one.verbs[0] === 'compare'))
      return policy.lowestLevelOf(caller.name, one.verbs, one) >= wanted;
    if (one.key !== key && !includesKey(one, key)) return true;
    return policy.levelOf(caller.name, one.verbs, { key, end: '' }) >= wanted;
  };
  return level >= wanted && operations.every(isWanted);
}
