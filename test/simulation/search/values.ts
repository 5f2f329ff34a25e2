// Copies and serializes object graphs, so that the real classes need no support for the search.
import { IdMap, Slab } from '../../../node/src/foundation/base/index.ts';
import type { Waiter } from '../../../node/src/store/server/member/proposals.ts';
import type { Entry } from '../../../node/src/foundation/wire/gen/raft.ts';
import { nameOf } from './entries.ts';

const CONSTANTS = new WeakMap<object, string>();

/** Declares that a value never changes. Copies then share it, and its text is `name`. */
export function constant<T extends object>(value: T, name = ''): T {
  CONSTANTS.set(value, name);
  return value;
}

const isEntry = (value: object): value is Entry => 'data' in value && 'term' in value;
/** The only IdMap in a member holds its waiters. */
const isWaiterMap = (value: object): value is IdMap<bigint, Waiter> => value instanceof IdMap;

export function copyOf<T>(value: T, copies = new Map<object, object>()): T {
  if (typeof value !== 'object' || value === null) return value;
  const isShared = value instanceof Uint8Array || value instanceof Slab || CONSTANTS.has(value);
  if (isShared || isEntry(value)) return value;
  return (copies.get(value) ?? newCopyOf(value, copies)) as T;
}

function newCopyOf(value: object, copies: Map<object, object>): object {
  const noted = <T extends object>(copy: T): T => {
    copies.set(value, copy);
    return copy;
  };
  if (Array.isArray(value)) {
    const copy = noted<unknown[]>([]);
    for (const one of value) copy.push(copyOf(one, copies));
    return copy;
  }
  // The sets hold only IDs.
  if (value instanceof Set) return noted(new Set(value));
  if (value instanceof Map) {
    const copy = noted(new Map<unknown, unknown>());
    for (const [key, one] of value) copy.set(key, copyOf(one, copies));
    return copy;
  }
  if (isWaiterMap(value)) {
    const copy = noted(new IdMap<bigint, Waiter>());
    for (const waiter of value.values()) copy.set(waiter.id, copyOf(waiter, copies));
    return copy;
  }
  const prototype = Reflect.getPrototypeOf(value);
  const copy = noted(Object.create(prototype) as Record<string, unknown>);
  const fields = value as Record<string, unknown>;
  for (const key of Object.keys(fields)) copy[key] = copyOf(fields[key], copies);
  return copy;
}

/** Covers every field, so two states have the same text only if they behave the same. */
export function textOf(value: unknown, instances: object[] = []): string {
  if (typeof value === 'function' || value instanceof Slab) return '';
  if (typeof value !== 'object' || value === null) return String(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  const name = CONSTANTS.get(value);
  if (name !== undefined) return name;
  // An entry without an index is a proposal or the context of a read.
  if (isEntry(value) && value.index > 0) return `${value.index}.${nameOf(value)}`;
  const isCollection = Array.isArray(value) || value instanceof Set || value instanceof Map;
  if (!isCollection && value.constructor !== Object) {
    if (instances.includes(value)) return `@${instances.indexOf(value)}`;
    instances.push(value);
  }
  const parts = isCollection ? value : isWaiterMap(value) ? value.values() : Object.values(value);
  let text = '(';
  for (const part of parts) text += `${textOf(part, instances)},`;
  return `${text})`;
}
