// Plans the changes to one role. At every step, the role allows at least what the old and the new
// permissions have in common, and no more than one of them.
import { latin1FromBytes, prefixEnd, utf8FromText } from '../../../foundation/base/index.ts';
import type { Access } from '../../../foundation/client/index.ts';
import type { KitPermission } from '../../kubernetes/index.ts';

/** A permission as the store holds it. Keys are latin1, one character per byte. */
export interface Grant {
  readonly access: Access;
  readonly key: string;
  /** '' for a single key, and a zero byte for all keys from `key`. */
  readonly rangeEnd: string;
}

export interface RoleChange {
  readonly kind: 'grant' | 'revoke';
  readonly grant: Grant;
}

/** Sorts after every byte. */
const END = '\u0100';

const latin1 = (text: string): string => latin1FromBytes(utf8FromText(text));

export function grantOf({ access, prefix, key = '', rangeEnd = '' }: KitPermission): Grant {
  if (prefix === undefined) return { access, key: latin1(key), rangeEnd: latin1(rangeEnd) };
  return { access, key: latin1(prefix), rangeEnd: prefixEnd(latin1(prefix)) };
}

/**
 * Returns undefined if the role has exactly the wanted permissions.
 * @param wanted ranges that do not overlap
 */
export function nextRoleChange(
  held: readonly Grant[],
  wanted: readonly Grant[],
): RoleChange | undefined {
  const allowed = held.filter((one) => wanted.some((other) => covers(other, one)));
  const excess = held.find((one) => !allowed.includes(one));
  if (excess !== undefined) {
    const kept = wanted
      .flatMap((other) => intersection(excess, other) ?? [])
      .find((part) => !allowed.some((one) => covers(one, part)));
    if (kept === undefined) return { kind: 'revoke', grant: excess };
    // A grant replaces the one for the same range, whose access must stay too.
    const isJoined = allowed.some((one) => isSameRange(one, kept));
    return { kind: 'grant', grant: isJoined ? { ...kept, access: 'readwrite' } : kept };
  }
  const missing = wanted.find((one) => !held.some((other) => isSame(one, other)));
  if (missing !== undefined) return { kind: 'grant', grant: missing };
  const leftover = held.find((one) => !wanted.some((other) => isSame(one, other)));
  return leftover && { kind: 'revoke', grant: leftover };
}

function endOf({ key, rangeEnd }: Grant): string {
  if (rangeEnd === '') return `${key}\0`;
  return rangeEnd === '\0' ? END : rangeEnd;
}

const includes = (outer: Access, inner: Access): boolean =>
  outer === inner || outer === 'readwrite';

const covers = (outer: Grant, inner: Grant): boolean =>
  includes(outer.access, inner.access) && outer.key <= inner.key && endOf(inner) <= endOf(outer);

const isSameRange = (one: Grant, other: Grant): boolean =>
  one.key === other.key && one.rangeEnd === other.rangeEnd;

const isSame = (one: Grant, other: Grant): boolean =>
  one.access === other.access && isSameRange(one, other);

function intersection(one: Grant, other: Grant): Grant | undefined {
  const access = includes(one.access, other.access) ? other.access : one.access;
  const key = one.key > other.key ? one.key : other.key;
  const first = endOf(one) < endOf(other) ? one : other;
  if (!includes(other.access, access) || key >= endOf(first)) return undefined;
  return { access, key, rangeEnd: first.rangeEnd };
}
