// Checks the arguments of public methods, by name: a name has the same type wherever it appears. A
// value that cannot be encoded would otherwise break the stream that it shares with other calls.
import { inspect } from 'node:util';

type Test = (value: unknown) => boolean;
type Rule = readonly [expected: string, isValid: Test];

const fieldOf = (value: unknown, name: string): unknown => Reflect.get(Object(value), name);
const isText: Test = (value) => typeof value === 'string';
const isNumber: Test = (value) => typeof value === 'number' && !Number.isNaN(value);
const isPrintable: Test = (value) => ['number', 'string', 'boolean'].includes(typeof value);
const isEndpoint: Test = (value) => isText(value) || value instanceof URL;
const isFinite64: Test = (value) => typeof value === 'number' && Math.abs(value) <= 2 ** 63;
const isId: Test = (value) => typeof value === 'bigint';
const has =
  (name: string, type = 'function'): Test =>
  (value) =>
    typeof fieldOf(value, name) === type;
const listOf =
  (test: Test): Test =>
  (value) =>
    Array.isArray(value) && value.every(test);
const oneOf = (...names: unknown[]): Rule => [
  `one of ${names.join(' ')}`,
  (value) => names.includes(value),
];
const [, isSortTarget] = oneOf('key', 'version', 'create', 'mod', 'value');
const BYTES: Rule = ['strings or bytes', (value) => isText(value) || ArrayBuffer.isView(value)];

const RULES = new Map(
  Object.entries<Rule>({
    'key value rangeEnd keyPrefix': BYTES,
    'name user role password': ['a string', isText],
    endpoint: ['a URL', isEndpoint],
    endpoints: ['a list of URLs', listOf(isEndpoint)],
    peerUrls: ['a list of URLs as strings', listOf(isText)],
    [`revision startRevision createRevision modRevision version limit pageSize ttl ttlSeconds
      minModRevision maxModRevision minCreateRevision maxCreateRevision`]: [
      'a finite number',
      isFinite64,
    ],
    [`timeoutMs keepAliveTimeMs keepAliveTimeoutMs syncIntervalMs connectTimeoutMs
      maxReconnectDelayMs maxBufferedEvents`]: ['a number', isNumber],
    [`prefix fromKey serializable keysOnly countOnly prevKv ignoreValue ignoreLease physical keys
      noPut noDelete progressNotify fragment skipHashCheck`]: [
      'a boolean',
      (value) => typeof value === 'boolean',
    ],
    'id memberId targetId': ['a bigint', isId],
    lease: ['a lease, or its ID as a bigint', (value) => isId(value) || isId(fieldOf(value, 'id'))],
    sort: [
      "like { by: 'key' }, or by version, create, mod or value",
      (value) => isSortTarget(fieldOf(value, 'by')),
    ],
    relation: oneOf('=', '!=', '<', '>'),
    access: oneOf('read', 'write', 'readwrite'),
    signal: ['an AbortSignal', has('addEventListener')],
    listener: ['an object with the method events', has('events')],
    conditions: ['built with compare', listOf(has('result', 'number'))],
    ops: ['built with op', listOf(has('request', 'object'))],
    txn: ['the result of client.txn()', has('request')],
    session: ['the result of await client.session()', has('lease', 'object')],
    schema: ["a Standard Schema, such as zod's", has('~standard', 'object')],
    work: ['a function', (value) => typeof value === 'function'],
  }).flatMap(([names, rule]) => names.split(/\s+/).map((name) => [name, rule] as const)),
);

const CALL_OPTIONS = ['timeoutMs', 'signal', 'endpoint'];
const INTERNAL_OPTIONS = ['retry', 'attempts'];

export const unknownOption = (name: string): TypeError =>
  new TypeError(`${JSON.stringify(name)} is not an option of this method; correct or remove it`);

function checkValue(name: string, value: unknown): void {
  const rule = RULES.get(name);
  if (rule === undefined || rule[1](value)) return;
  if (rule === BYTES)
    throw new TypeError(
      `${name}: keys and values must be ${rule[0]}, not ${typeof value}: see json()`,
    );
  const isShown = (isPrintable(value) && name !== 'password') || value === null;
  const message = `${name} is ${isShown ? inspect(value, { maxStringLength: 40 }) : `of type ${typeof value}`}, but must be ${rule[0]}`;
  throw new TypeError(message);
}

/** @throws TypeError that names the argument */
export function check(named: object): void {
  for (const name in named) checkValue(name, fieldOf(named, name));
}

/**
 * Rejects unknown options, because ignoring a misspelled one changes the result. Those of CallOptions are always known.
 * @param known by default, the options of any method
 * @throws TypeError that names the option
 */
export function checkOptions(options: object | null, known?: readonly string[]): void {
  checkKnown(options, known, true);
}

/**
 * Like `checkOptions`, for the options that become fields of a request. It skips CallOptions, which
 * the transport checks and an operation of a transaction ignores.
 */
export function checkRequestOptions(options: object | null, known: readonly string[]): void {
  checkKnown(options, known, false);
}

function checkKnown(options: object | null, known: readonly string[] | undefined, isCall: boolean) {
  if (options === undefined) return;
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw new TypeError('options must be an object');
  for (const name in options) {
    const value = fieldOf(options, name);
    if (value === undefined || value === null) continue;
    if (!isCall && CALL_OPTIONS.includes(name)) continue;
    if (CALL_OPTIONS.includes(name) || known?.includes(name)) checkValue(name, value);
    else if (known !== undefined || !(RULES.has(name) || INTERNAL_OPTIONS.includes(name)))
      throw unknownOption(name);
  }
}
