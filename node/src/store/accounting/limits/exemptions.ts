// Requests that are exempt from limits. Each exemption is too narrow to be useful for ordinary
// work.
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import type { LeaseView } from '../../apply/index.ts';
import type { MvccStore } from '../../storage/index.ts';
import type { RangeRequest } from '../../../foundation/wire/gen/rpc.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { FROM_KEY_ON, isWithin, rangeOf } from '../requests/key-range.ts';
import { LIMIT_KEYS } from './guard.ts';

/**
 * Methods without keys that are still limited. Renewals, logins, membership and maintenance are
 * not.
 */
const LIMITED_VERBS = new Set([
  'lease-grant',
  'lease-revoke',
  'lease-time-to-live',
  'lease-leases',
]);

/** The key that `etcdctl endpoint health` reads. */
const HEALTH_KEY = 'health';

interface StoreState {
  readonly store: Pick<MvccStore, 'range' | 'count'>;
  readonly leases: LeaseView;
}

export const isLimitedMethod = ({ method }: ClientRequest): boolean =>
  method.operationsOf !== undefined || LIMITED_VERBS.has(method.verb);

/** @param isAdmin the caller is root, or authentication is disabled */
export function isExempt(request: ClientRequest, state: StoreState, isAdmin: boolean): boolean {
  const { revokedLease } = request;
  if (revokedLease !== undefined) return state.leases.lookup(revokedLease) !== undefined;
  if (isHealthCheck(request, state) || releasesLock(request, state)) return true;
  return isAdmin && (managesLimits(request) || countsAllKeys(request));
}

function isHealthCheck({ method, message }: ClientRequest, { store }: StoreState): boolean {
  if (method.verb !== 'get') return false;
  const { key, rangeEnd, revision } = message as RangeRequest;
  if (rangeEnd.length > 0 || revision > 0 || latin1FromBytes(key) !== HEALTH_KEY) return false;
  return store.count(key, undefined) === 0;
}

/**
 * Whether the request only deletes one key that is named after its lease, as lock and election keys
 * are.
 */
function releasesLock({ operations }: ClientRequest, { store }: StoreState): boolean {
  const last = operations.at(-1);
  if (last?.action !== 'delete' || last.rangeEnd.length > 0 || operations.length > 2) return false;
  const name = latin1FromBytes(last.key);
  const [first = last] = operations;
  if (first !== last && (first.action !== 'compare' || first.rangeEnd.length > 0)) return false;
  if (latin1FromBytes(first.key) !== name) return false;
  const lease = store.range(last.key, undefined).kvs[0]?.lease ?? 0n;
  return lease !== 0n && name.endsWith(`/${lease.toString(16)}`);
}

/** An operator must be able to correct a limit that is too low. */
function managesLimits({ operations }: ClientRequest): boolean {
  return operations.length > 0 && operations.every((one) => isWithin(rangeOf(one), LIMIT_KEYS));
}

/** A backup counts the keys of its source. */
function countsAllKeys({ method, message, operations: [only] }: ClientRequest): boolean {
  if (method.verb !== 'get' || only === undefined || !(message as RangeRequest).countOnly)
    return false;
  const { key, end } = rangeOf(only);
  return key === '\0' && end === FROM_KEY_ON;
}
