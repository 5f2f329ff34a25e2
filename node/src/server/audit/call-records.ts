// One request as the audit log tells it: a record with its outcome. Where no client is answered before that is written, a request that
// changes something, or opens a stream, is on record before anything is done as well.
import { type CallContext, concatBytes, GrpcStatus, messageOf } from '../../base/index.ts';
import type { CallFollower, Registration } from '../../api/index.ts';
import { foreseen } from '../../rpc/index.ts';
import { EncodedMessage, encode, type Codec } from '../../wire/index.ts';
import { METHOD_MESSAGES } from '../../wire/gen/json-fields.ts';
import type { Caller } from './caller.ts';
import { messageText } from './message-text.ts';
import { methodOf, type ApiMethod } from '../requests/methods.ts';
import type { Operation } from '../requests/operations.ts';
import { Level, type Policy } from './policy.ts';
import type { Records } from './records.ts';
import { revisionOf } from './revision.ts';
import { Piece, writeNumber, writePiece } from './bytes.ts';
import { PLAIN, quoted, textOfKey } from './texts.ts';
import type { WrittenLater } from './writer.ts';

const STATUS_NAMES = new Map<number, string>(
  Object.entries(GrpcStatus).map(([name, status]) => [status, name]),
);

/** What the requests of one method have in common. */
export class MethodRecords {
  readonly method: ApiMethod;
  readonly records: Records;
  /** Its requests come one after the other, each with an end of its own. */
  readonly isStream: boolean;
  private readonly codecs: { readonly request: Codec<unknown>; readonly response: Codec<unknown> };
  private readonly types: readonly [request: string, response: string];

  constructor(registration: Registration, records: Records) {
    this.method = methodOf(registration);
    this.records = records;
    this.isStream = registration.kind === 'bidiStream';
    this.codecs = registration.method;
    this.types = METHOD_MESSAGES[registration.path] ?? ['', ''];
  }

  /** Undefined where the policy wants no record. Nothing of the request's bytes is kept. */
  begin(
    policy: Policy,
    call: CallContext,
    caller: Caller,
    request: unknown,
  ): RequestRecord | undefined {
    const { method } = this;
    const operations = method.operations(request);
    let level: Level =
      operations.length === 0 ? policy.levelOf(caller.name, method.verbs, undefined) : Level.none;
    let hidden = 0;
    for (const operation of operations) {
      const own = policy.levelOf(caller.name, operation.verbs, operation);
      if (own > level) level = own;
      if (own === Level.none) hidden++;
    }
    if (level === Level.none) return undefined;
    const isShown = (one: Operation): boolean =>
      policy.levelOf(caller.name, one.verbs, one) > Level.none;
    const shown = hidden === 0 ? operations : operations.filter(isShown);
    const record = new RequestRecord(this, call, { policy, caller, operations, level }, shown);
    if (!method.isToldByKeys || level >= Level.request) record.tellRequest(request);
    return record;
  }

  messageField(
    name: 'request' | 'response',
    message: unknown,
    scope: RequestScope,
    wanted: Level,
  ): string {
    const codec = this.codecs[name];
    // To write an encoded message out would give its memory back.
    const bytes =
      message instanceof EncodedMessage ? concatBytes(message.parts) : encode(codec, message);
    const type = this.types[name === 'request' ? 0 : 1];
    const text = messageText(type, bytes, (key) => showsValue(scope, key, wanted));
    return text === '{}' ? '' : `,"${name}":${text}`;
  }
}

/** What decides on the values in a request and its response. */
interface RequestScope {
  readonly policy: Policy;
  readonly caller: Caller;
  readonly operations: readonly Operation[];
  readonly level: Level;
}

/** Several operations of a transaction may be about a key, under rules of their own: all have to agree. */
function showsValue(scope: RequestScope, key: string, wanted: Level): boolean {
  const { policy, caller, operations, level } = scope;
  if (key === '') return level >= wanted;
  const range = { key, end: '' };
  return operations
    .filter((one) => one.key === key || (one.key < key && one.end !== '' && isBefore(key, one.end)))
    .every(({ verbs }) => policy.levelOf(caller.name, verbs, range) >= wanted);
}

const isBefore = (key: string, end: string): boolean => end === '\0' || key < end;

/** With a comma in front. */
function keysText(verb: string, operations: readonly Operation[]): string {
  if (operations.length === 0) return '';
  return `,"keys":[${operations.map((one) => operationText(verb, one)).join()}]`;
}

function operationText(verb: string, { key, end, verbs, branch }: Operation): string {
  const [own] = verbs;
  const range = end === '' ? '' : `,"rangeEnd":${textOfKey(end)}`;
  const kind = own === verb ? '' : `"op":"${own}",`;
  const place = branch === undefined ? '' : `,"branch":"${branch}"`;
  return `{${kind}"key":${textOfKey(key)}${range}${place}}`;
}

// Of the usual record: of a request for one key, which was answered.
const KEY = new Piece('","keys":[{"key":"');
const OK = new Piece('"}],"code":"OK","revision":');
const LATENCY = new Piece(',"latencyMicros":');
/** What it takes besides its beginning, the caller and the key. */
const USUAL_BYTES = 200;

export class RequestRecord implements CallFollower, WrittenLater {
  private readonly of: MethodRecords;
  private readonly scope: RequestScope;
  private readonly shown: readonly Operation[];
  /** The request itself, as a field with a comma in front, where that is wanted. */
  private asked = '';
  private readonly givenId: string;
  private readonly requestNumber: number;
  private usualKey = '';
  private readonly startedMs: number;
  /** Until it is answered: a record may wait longer. */
  private call: CallContext | undefined;
  private isClientGone = false;
  private announced = 0;
  private revision = 0;
  private endedMs = 0;

  /** @param shown what the policy wants to be told of the keys */
  constructor(
    of: MethodRecords,
    call: CallContext,
    scope: RequestScope,
    shown: readonly Operation[],
  ) {
    const { records, isStream } = of;
    this.of = of;
    this.call = call;
    this.scope = scope;
    this.shown = shown;
    this.givenId = scope.caller.requestId;
    this.requestNumber = records.newRequestNumber();
    this.startedMs = (isStream ? undefined : call.startedMs) ?? records.clock.monotonicMs();
  }

  tellRequest(request: unknown): void {
    this.asked = this.of.messageField('request', request, this.scope, Level.request);
  }

  /** Puts the request on record before anything is done. @throws StatusError when that fails */
  announce(): Promise<void> | undefined {
    const { records } = this.of;
    if (!records.isBlocking) return undefined;
    this.announced = records.add(`${this.about()},"stage":"asked"`);
    const written = records.written(this.announced, GrpcStatus.Unavailable, 'nothing was done');
    return written?.catch((error: unknown) => {
      // Its record comes to the disk once there is room: so does what became of it.
      this.end('Unavailable', `,"error":${quoted(messageOf(error))}`);
      throw error;
    });
  }

  answered(response: unknown): Promise<void> | undefined {
    const { method, records } = this.of;
    const { scope } = this;
    this.revision = revisionOf(response);
    this.ended();
    const usualKey = this.findUsualKey();
    if (usualKey !== undefined) {
      this.usualKey = usualKey;
      records.addWhole(this);
      return undefined;
    }
    let more = method.outcome?.(response) ?? '';
    if (scope.level === Level.response && response !== undefined)
      more += this.of.messageField('response', response, scope, Level.response);
    return this.written(records.addWhole(this.worded('OK', more)), 'OK');
  }

  failed(error: unknown): Promise<void> | undefined {
    const code = codeOf(error);
    return this.written(this.end(code, `,"error":${quoted(messageOf(error))}`), code);
  }

  /** What became of a part of a stream. No client waits for this one. */
  endPart(
    code: string,
    fields: Readonly<Record<string, string | number | boolean | undefined>>,
  ): void {
    const text = JSON.stringify(fields).slice(1, -1);
    this.end(code, text === '' ? '' : `,${text}`);
  }

  /** The key, where this is the usual record. */
  private findUsualKey(): string | undefined {
    const { method, records } = this.of;
    const [one] = this.shown;
    if (one === undefined || this.shown.length > 1 || one.end !== '') return undefined;
    if (one.verbs[0] !== method.verb || method.outcome !== undefined) return undefined;
    const isPlain = this.givenId === '' && this.asked === '' && !this.isClientGone;
    if (!isPlain || this.revision === 0 || records.isBlocking) return undefined;
    return this.scope.level < Level.response && PLAIN.test(one.key) ? one.key : undefined;
  }

  get length(): number {
    const { method, records } = this.of;
    const beginning = records.beginningAt(this.endedMs).bytes.length;
    const caller = this.scope.caller.beginningFor(method.verb).bytes.length;
    return USUAL_BYTES + beginning + caller + this.usualKey.length;
  }

  /** The usual record. */
  write(target: Buffer, at: number): number {
    const { of, scope, endedMs } = this;
    let end = writePiece(target, at, of.records.beginningAt(endedMs));
    end = writePiece(target, end, scope.caller.beginningFor(of.method.verb));
    end = writePiece(target, end, of.records.start);
    end = writeNumber(target, end, this.requestNumber);
    end = writePiece(target, end, KEY);
    end += target.write(this.usualKey, end, 'latin1');
    end = writeNumber(target, writePiece(target, end, OK), this.revision);
    const micros = Math.round((endedMs - this.startedMs) * 1000);
    return writeNumber(target, writePiece(target, end, LATENCY), micros);
  }

  /**
   * Returns the number of the record.
   * @param more fields, each with a comma in front
   */
  private end(code: string, more: string): number {
    this.ended();
    return this.of.records.addWhole(this.worded(code, more));
  }

  private ended(): void {
    this.endedMs = this.of.records.clock.monotonicMs();
    if (this.call?.canceled === true) this.isClientGone = true;
    if (!this.of.isStream) this.call = undefined;
  }

  /** Up to what became of it. */
  private about(): string {
    const { of } = this;
    const id = this.givenId || of.records.idOfNumber(this.requestNumber);
    const { verb } = of.method;
    const keys = keysText(verb, this.shown);
    return `${this.scope.caller.beginningFor(verb).text}${id}"${keys}${this.asked}`;
  }

  private worded(code: string, more: string): string {
    const { revision, announced, endedMs } = this;
    const result = code === 'OK' ? ',"code":"OK"' : `,"code":"${code}"`;
    const micros = Math.round((endedMs - this.startedMs) * 1000);
    const first = announced === 0 ? '' : `,"of":${announced}`;
    const at = revision === 0 ? '' : `,"revision":${revision}`;
    const gone = this.isClientGone ? ',"clientGone":true' : '';
    return this.of.records.textOf(
      `${this.about()}${first}${result}${at}${more}${gone},"latencyMicros":${micros}`,
      endedMs,
    );
  }

  private written(seq: number, code: string): Promise<void> | undefined {
    const { records } = this.of;
    return this.announced === 0
      ? records.written(seq, GrpcStatus.Unavailable, 'the answer is withheld')
      : records.written(seq, GrpcStatus.Internal, outcomeText(code));
  }
}

export function codeOf(error: unknown): string {
  const status = foreseen(error)?.status ?? GrpcStatus.Unknown;
  return STATUS_NAMES.get(status) ?? String(status);
}

const outcomeText = (code: string): string =>
  code === 'OK'
    ? 'the request was carried out, which cannot be taken back, and is on record, but its outcome is not'
    : `the request ended with ${code} and is on record, but its outcome is not`;
