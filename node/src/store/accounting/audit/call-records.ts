// The audit record of one request and its outcome. In blocking mode, a request that changes
// something or opens a stream is also recorded before it is executed.
import {
  GrpcStatus,
  messageOf,
  type AppliedProposal,
  type CallContext,
  type KeyChanges,
} from '../../../foundation/base/index.ts';
import type { CallObserver } from '../../api/index.ts';
import { asStatusError } from '../../rpc/index.ts';
import type { Caller } from './caller.ts';
import { joinChanges } from './changes.ts';
import { keysText, type AuditedOperation } from './operations.ts';
import { Level, type Policy } from './policy.ts';
import type { Records } from './records.ts';
import { revisionOf } from './revision.ts';
import { Fragment, writeNumber, writeFragment } from './bytes.ts';
import { PLAIN, quoted } from './texts.ts';
import type { LazyRecord } from './chain.ts';

const STATUS_NAMES = new Map<number, string>(
  Object.entries(GrpcStatus).map(([name, status]) => [status, name]),
);

/** The inputs that determine which keys and values appear in a record. */
export interface RequestScope {
  readonly policy: Policy;
  readonly caller: Caller;
  readonly operations: readonly AuditedOperation[];
  readonly level: Level;
}

/** What all records of one method have in common. Fields are returned with a leading comma. */
export interface RecordFormat {
  readonly verb: string;
  readonly records: Records;
  /** The call carries many requests, each with its own record. */
  readonly isStream: boolean;
  readonly outcome: ((response: unknown) => string) | undefined;
  messageField(
    name: 'request' | 'response',
    message: unknown,
    scope: RequestScope,
    wanted: Level,
  ): string;
  changesField(changes: KeyChanges, scope: RequestScope): string;
}

// Fragments for the fast path: a successful request for a single key.
const KEY = new Fragment('","keys":[{"key":"');
const OK = new Fragment('"}],"code":"OK","revision":');
const LATENCY = new Fragment(',"latencyMicros":');
/** Upper bound on a fast-path record, excluding its header, caller and key. */
const FAST_PATH_BYTES = 200;

export class RequestRecord implements CallObserver, LazyRecord {
  private readonly format: RecordFormat;
  private readonly scope: RequestScope;
  private readonly shown: readonly AuditedOperation[];
  /** The `request` field with a leading comma, or '' if the policy omits it. */
  private requestField = '';
  private readonly clientRequestId: string;
  private readonly requestNumber: number;
  private fastPathKey = '';
  private readonly startedMs: number;
  /** Cleared when the call ends, because the record may outlive it. */
  private call: CallContext | undefined;
  private isClientGone = false;
  private announced = 0;
  private revision = 0;
  private endedMs = 0;
  /** Undefined unless a proposal of the request is known to have been applied. */
  private changes: KeyChanges | undefined = undefined;

  /** @param shown the operations whose keys the policy allows in the record */
  constructor(
    format: RecordFormat,
    call: CallContext,
    scope: RequestScope,
    shown: readonly AuditedOperation[],
  ) {
    const { records, isStream } = format;
    this.format = format;
    this.call = call;
    this.scope = scope;
    this.shown = shown;
    this.clientRequestId = scope.caller.requestId;
    this.requestNumber = records.newRequestNumber();
    this.startedMs = (isStream ? undefined : call.startedMs) ?? records.clock.monotonicMs();
  }

  includeRequest(request: unknown): void {
    this.requestField = this.format.messageField('request', request, this.scope, Level.request);
  }

  applied({ changes }: AppliedProposal): void {
    if (changes !== undefined) this.changes = joinChanges(this.changes, changes);
  }

  /**
   * Records the request before it is executed.
   * @throws StatusError if the record cannot be written
   */
  announce(): Promise<void> | undefined {
    const { records } = this.format;
    if (!records.isBlocking) return undefined;
    this.announced = records.add(`${this.describeRequest()},"stage":"asked"`);
    const written = records.written(
      this.announced,
      GrpcStatus.Unavailable,
      'the request was not executed',
    );
    return written?.catch((error: unknown) => {
      // The first record is written once the disk has space, so record the outcome too.
      this.end('Unavailable', `,"error":${quoted(messageOf(error))}`);
      throw error;
    });
  }

  completed(response: unknown): Promise<void> | undefined {
    const { verb, outcome, records } = this.format;
    const { scope } = this;
    // For a successful put, `keys` already shows what changed.
    if (verb === 'put') this.changes = undefined;
    this.revision = revisionOf(response);
    this.ended();
    const fastPathKey = this.findFastPathKey();
    if (fastPathKey !== undefined) {
      this.fastPathKey = fastPathKey;
      records.addRecord(this);
      return undefined;
    }
    let more = outcome?.(response) ?? '';
    if (scope.level === Level.response && response !== undefined)
      more += this.format.messageField('response', response, scope, Level.response);
    return this.written(records.addRecord(this.toText('OK', more)), 'OK');
  }

  failed(error: unknown): Promise<void> | undefined {
    const code = codeOf(error);
    return this.written(this.end(code, `,"error":${quoted(messageOf(error))}`), code);
  }

  /** Records the outcome of one request on a stream. No client waits for this record. */
  endPart(
    code: string,
    fields: Readonly<Record<string, string | number | boolean | undefined>>,
  ): void {
    const text = JSON.stringify(fields).slice(1, -1);
    this.end(code, text === '' ? '' : `,${text}`);
  }

  /** Returns the key if the record qualifies for the fast path. */
  private findFastPathKey(): string | undefined {
    const { verb, outcome, records } = this.format;
    const [one] = this.shown;
    if (one === undefined || this.shown.length > 1 || one.end !== '') return undefined;
    if (one.verbs[0] !== verb || outcome !== undefined || this.changes !== undefined)
      return undefined;
    const isPlain = this.clientRequestId === '' && this.requestField === '' && !this.isClientGone;
    if (!isPlain || this.revision === 0 || records.isBlocking) return undefined;
    return this.scope.level < Level.response && PLAIN.test(one.key) ? one.key : undefined;
  }

  get length(): number {
    const { verb, records } = this.format;
    const beginning = records.beginningAt(this.endedMs).bytes.length;
    const caller = this.scope.caller.beginningFor(verb).bytes.length;
    return FAST_PATH_BYTES + beginning + caller + this.fastPathKey.length;
  }

  /** Writes a fast-path record. */
  write(target: Buffer, at: number): number {
    const { format, scope, endedMs } = this;
    let end = writeFragment(target, at, format.records.beginningAt(endedMs));
    end = writeFragment(target, end, scope.caller.beginningFor(format.verb));
    end = writeFragment(target, end, format.records.start);
    end = writeNumber(target, end, this.requestNumber);
    end = writeFragment(target, end, KEY);
    end += target.write(this.fastPathKey, end, 'latin1');
    end = writeNumber(target, writeFragment(target, end, OK), this.revision);
    const micros = Math.round((endedMs - this.startedMs) * 1000);
    return writeNumber(target, writeFragment(target, end, LATENCY), micros);
  }

  /**
   * Returns the record's sequence number.
   * @param more additional fields, each with a leading comma
   */
  private end(code: string, more: string): number {
    this.ended();
    return this.format.records.addRecord(this.toText(code, more));
  }

  private ended(): void {
    this.endedMs = this.format.records.clock.monotonicMs();
    if (this.call?.canceled === true) this.isClientGone = true;
    if (!this.format.isStream) this.call = undefined;
  }

  /** The fields that precede the outcome. */
  private describeRequest(): string {
    const { format } = this;
    const id = this.clientRequestId || format.records.idOfNumber(this.requestNumber);
    const { verb } = format;
    const keys = keysText(verb, this.shown);
    return `${this.scope.caller.beginningFor(verb).text}${id}"${keys}${this.requestField}`;
  }

  private toText(code: string, more: string): string {
    const { revision, announced, endedMs, changes } = this;
    const result = code === 'OK' ? ',"code":"OK"' : `,"code":"${code}"`;
    const micros = Math.round((endedMs - this.startedMs) * 1000);
    const first = announced === 0 ? '' : `,"of":${announced}`;
    const at = revision === 0 ? '' : `,"revision":${revision}`;
    const changed = changes === undefined ? '' : this.format.changesField(changes, this.scope);
    const gone = this.isClientGone ? ',"clientGone":true' : '';
    const outcome = `${first}${result}${at}${changed}${more}${gone},"latencyMicros":${micros}`;
    return this.format.records.textOf(this.describeRequest() + outcome, endedMs);
  }

  private written(seq: number, code: string): Promise<void> | undefined {
    const { records } = this.format;
    return this.announced === 0
      ? records.written(seq, GrpcStatus.Unavailable, 'the response was withheld')
      : records.written(seq, GrpcStatus.Internal, outcomeText(code));
  }
}

export function codeOf(error: unknown): string {
  const status = asStatusError(error)?.status ?? GrpcStatus.Unknown;
  return STATUS_NAMES.get(status) ?? String(status);
}

const outcomeText = (code: string): string =>
  code === 'OK'
    ? 'the request was executed and cannot be undone; it was recorded, but its outcome was not'
    : `the request failed with ${code}; it was recorded, but its outcome was not`;
