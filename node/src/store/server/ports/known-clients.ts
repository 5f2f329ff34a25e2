// Recognizes the clients that repeat a call on another member after NOT_CONNECTED. Other libraries
// pass that error to the application, which may give up a watch, a lock or its role as a primary.
import type { CallContext } from '../../../foundation/base/index.ts';

export type KnownClient = 'go' | 'binnacle';

export const OWN_CLIENT_HEADER = 'binnacle-reopens';

/**
 * etcd's Go client sets client-api-version in the same interceptors that retry its calls, so a
 * plain grpc-go client lacks it. The user agent excludes libraries that only copy the header. The
 * JSON gateway passes on any header, but none of its clients retries.
 */
export function knownClientOf(call: CallContext): KnownClient | undefined {
  if (call.isJson === true) return undefined;
  if (call.header(OWN_CLIENT_HEADER) !== undefined) return 'binnacle';
  if (call.header('client-api-version') === undefined) return undefined;
  return call.header('user-agent')?.includes('grpc-go/') === true ? 'go' : undefined;
}

/**
 * Neither client repeats a server stream, such as RangeStream or Observe. Operators choose the
 * member for the other services, and need them most during a failure.
 */
const REPEATED_METHODS = new RegExp(
  `^/(${[
    'etcdserverpb.KV/(Range|Put|DeleteRange|Txn|Compact)',
    'etcdserverpb.Watch/Watch',
    'etcdserverpb.Lease/Lease(Grant|Revoke|KeepAlive|TimeToLive)',
    'etcdserverpb.Auth/Authenticate',
    'v3lockpb.Lock/(Lock|Unlock)',
    'v3electionpb.Election/(Campaign|Proclaim|Leader|Resign)',
  ].join('|')})$`,
);

/** Whether the client repeats this call, or reopens this stream, if it fails with NOT_CONNECTED. */
export function comesBack(call: CallContext): boolean {
  return knownClientOf(call) !== undefined && REPEATED_METHODS.test(call.path);
}
