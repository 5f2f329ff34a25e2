// The view of a request that permissions, limits, usage and the audit log share, independent of
// service and transport.
import type { AppliedProposal, CallContext, LeaseId } from '../../../foundation/base/index.ts';
import type { KeyOperation } from '../../apply/index.ts';
import type { LeaseRevokeRequest } from '../../../foundation/wire/gen/rpc.ts';
import type { ApiMethod } from './methods.ts';

const NO_OPERATIONS: readonly KeyOperation[] = [];

export class ClientRequest {
  readonly method: ApiMethod;
  readonly call: CallContext;
  /**
   * The message's bytes are reused once the request is proposed, so copy what is needed later. This
   * also applies to `operations`.
   */
  readonly message: unknown;
  /** '' while authentication is disabled, and for a client that is not logged in. */
  user: string;
  private reduced: readonly KeyOperation[] | undefined = undefined;

  constructor(method: ApiMethod, call: CallContext, message: unknown, user: string) {
    this.method = method;
    this.call = call;
    this.message = message;
    this.user = user;
  }

  get certificate(): string {
    return this.call.certificateCommonName ?? '';
  }

  /** Computed on first use: with limits and audit off, a write never needs them. */
  get operations(): readonly KeyOperation[] {
    return (this.reduced ??= this.method.operationsOf?.(this.message) ?? NO_OPERATIONS);
  }

  /**
   * The lease whose keys the request deletes. There can be millions of them, so they are not in
   * `operations`.
   */
  get revokedLease(): LeaseId | undefined {
    if (this.method.verb !== 'lease-revoke') return undefined;
    return (this.message as LeaseRevokeRequest).id;
  }

  /**
   * Calls `listener` for each applied proposal of this request. Locks and elections propose
   * several.
   */
  onApplied(listener: (applied: AppliedProposal) => void): void {
    const earlier = this.call.onApplied;
    this.call.onApplied =
      earlier === undefined
        ? listener
        : (applied) => {
            earlier(applied);
            listener(applied);
          };
  }
}
