// The keys that a user may read, or may write, through any of their roles.
import { AFTER_ALL_KEYS, KeySet, spanOf, type KeySpan } from '../../foundation/base/index.ts';
import { PermissionType, type Permission } from '../../foundation/wire/gen/auth.ts';
import { grantTreeOf, permitsInverted, type GrantTree } from './inverted-range.ts';

export type AccessKind = 'read' | 'write';

/** A range that starts at the empty key is never granted and never permitted. */
function permissionSpan(key: Uint8Array, rangeEnd: Uint8Array): KeySpan {
  const span = spanOf(key, rangeEnd);
  return key.length === 0 ? { from: AFTER_ALL_KEYS, to: span.to } : span;
}

/** A permission can be granted only for a range that can contain at least one key. */
export function isPermissionRange(key: Uint8Array, rangeEnd: Uint8Array): boolean {
  const { from, to } = permissionSpan(key, rangeEnd);
  return from < to;
}

export class PermittedKeys {
  private readonly grants: readonly KeySpan[];
  private readonly keys = new KeySet();
  private tree: GrantTree | undefined;

  /** @param permissions in stored order, which matters for inverted ranges */
  constructor(permissions: readonly Permission[], access: AccessKind) {
    const type = access === 'read' ? PermissionType.READ : PermissionType.WRITE;
    this.grants = permissions
      .filter(({ permType }) => permType === type || permType === PermissionType.READWRITE)
      .map(({ key, rangeEnd }) => permissionSpan(key, rangeEnd));
    for (const grant of this.grants) this.keys.add(grant);
  }

  include(key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const range = permissionSpan(key, rangeEnd);
    if (range.from < range.to) return this.keys.covers(range);
    return permitsInverted((this.tree ??= grantTreeOf(this.grants)), range);
  }
}
