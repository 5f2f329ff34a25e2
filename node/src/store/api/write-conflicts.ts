// Finds puts whose key another write of the same transaction could change too.
//
// Writes claim keys, and branches nest like lexical scopes: a put must be unclaimed in its branch
// and in all that enclose it. The two branches of a transaction never see each other's claims.
import { AFTER_ALL_KEYS, KeySet, latin1FromBytes, spanOf } from '../../foundation/base/index.ts';
import type { PutRequest, RequestOp } from '../../foundation/wire/gen/rpc.ts';

export function hasWriteConflict(branch: readonly RequestOp[]): boolean {
  // kube-apiserver's branches have a single operation, which cannot conflict.
  if (branch.length <= 1 && branch[0]?.requestTxn === undefined) return false;
  return !new Scope(undefined).claim(branch);
}

class Scope {
  private readonly outer: Scope | undefined;
  private readonly put = new Set<string>();
  private readonly deleted = new KeySet();
  /**
   * Open-ended deletions. Clients delete everything and put in one transaction, so these conflict
   * only with a put that needs the key to exist.
   */
  private readonly cleared = new KeySet();

  constructor(outer: Scope | undefined) {
    this.outer = outer;
  }

  /** A deletion holds from the start of its branch, and a put is checked at the end. */
  claim(branch: readonly RequestOp[]): boolean {
    for (const { requestDeleteRange: range } of branch) {
      const span = range && spanOf(range.key, range.rangeEnd);
      if (span) (span.to === AFTER_ALL_KEYS ? this.cleared : this.deleted).add(span);
    }
    return (
      branch.every(({ requestTxn: txn }) => !txn || this.claimEither([txn.success, txn.failure])) &&
      branch.every(({ requestPut }) => !requestPut || this.claimKey(requestPut))
    );
  }

  private claimEither(branches: readonly (readonly RequestOp[])[]): boolean {
    const scopes = branches.map(() => new Scope(this));
    if (!scopes.every((scope, at) => scope.claim(branches[at]!))) return false;
    for (const { put, deleted, cleared } of scopes) {
      for (const key of put) this.put.add(key);
      this.deleted.addAll(deleted);
      this.cleared.addAll(cleared);
    }
    return true;
  }

  private claimKey(request: PutRequest): boolean {
    const key = latin1FromBytes(request.key);
    if (this.isClaimed(key, request.ignoreValue || request.ignoreLease)) return false;
    this.put.add(key);
    return true;
  }

  private isClaimed(key: string, mustExist: boolean): boolean {
    if (this.put.has(key) || this.deleted.has(key)) return true;
    return (mustExist && this.cleared.has(key)) || this.outer?.isClaimed(key, mustExist) === true;
  }
}
