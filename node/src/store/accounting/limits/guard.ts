// With authentication enabled, only root may change limits, even if other users have permission for
// all keys.
import { isWrite } from '../../apply/index.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { overlaps, prefixOf, rangeOf } from '../requests/key-range.ts';
import { LIMITS_PREFIX } from './limit.ts';
import type { LimitTable } from './table.ts';

export const LIMIT_KEYS = prefixOf(LIMITS_PREFIX);

export class LimitGuard {
  private readonly table: Pick<LimitTable, 'isEmpty' | 'usesLease'>;
  /** Number of limit changes that are admitted but not yet applied. */
  private pendingChanges = 0;

  constructor(table: Pick<LimitTable, 'isEmpty' | 'usesLease'>) {
    this.table = table;
  }

  /**
   * Whether the request could change a limit. While no limits exist, deleting all keys works as in
   * etcd.
   */
  requiresRoot({ operations, revokedLease }: ClientRequest): boolean {
    if (revokedLease !== undefined) return this.table.usesLease(revokedLease);
    const hasLimits = !this.table.isEmpty || this.pendingChanges > 0;
    return operations.some(
      (operation) =>
        isWrite(operation) &&
        (hasLimits || operation.action === 'put') &&
        overlaps(rangeOf(operation), LIMIT_KEYS),
    );
  }

  /**
   * Protects a limit as soon as its write is admitted. Call the returned function when the write
   * has finished.
   */
  beginChange(): () => void {
    this.pendingChanges++;
    return () => this.pendingChanges--;
  }
}
