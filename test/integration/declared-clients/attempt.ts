// One gRPC call on a new connection, without the retries of the client library.
import { connect } from 'node:http2';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import {
  AuthenticateRequest,
  LeaseGrantRequest,
  RangeRequest,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { Entries } from './installation.ts';

export type Call = readonly [method: string, request: Uint8Array];
/** `closed`: the member did not accept the connection. */
export type Verdict = 'allowed' | 'denied' | 'closed';

export const read = (key: string): Call => [
  'KV/Range',
  encode(RangeRequest, RangeRequest.create({ key: Buffer.from(key) })),
];
export const logIn = ({ username: name = '', password = '' }: Entries): Call => [
  'Auth/Authenticate',
  encode(AuthenticateRequest, { name, password }),
];
export const GRANT_LEASE: Call = [
  'Lease/LeaseGrant',
  encode(LeaseGrantRequest, { id: 0n, ttl: 5 }),
];

/** Accepts any server certificate, so that only the member decides. */
export async function attempt(
  url: string,
  held: Entries,
  calls: readonly Call[],
): Promise<Verdict[]> {
  const session = connect(url, {
    cert: held['tls.crt'],
    key: held['tls.key'],
    rejectUnauthorized: false,
  });
  session.on('error', () => {});
  const send = ([method, request]: Call) =>
    new Promise<Verdict>((resolve) => {
      const stream = session.request({
        ':method': 'POST',
        ':path': `/etcdserverpb.${method}`,
        'content-type': 'application/grpc',
        te: 'trailers',
      });
      let verdict: Verdict = 'closed';
      stream.on('response', () => (verdict = 'denied'));
      stream.on('data', () => (verdict = 'allowed'));
      stream.on('error', () => {}).on('close', () => resolve(verdict));
      stream.end(Buffer.concat([Uint8Array.of(0, 0, 0, 0, request.length), request]));
    });
  return Promise.all(calls.map(send)).finally(() => session.destroy());
}
