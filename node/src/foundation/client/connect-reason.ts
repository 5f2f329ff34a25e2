// Extracts a readable cause from the connection errors of grpc-js and OpenSSL.
import { once } from 'node:events';
import { connect } from 'node:tls';
import { withoutAdvice } from '../base/index.ts';
import { parseEndpoint } from './endpoint-url.ts';

const HANDSHAKE_MS = 2_000;
const CLOSED =
  'the connection was closed before it was ready: the endpoint may use http:// although the member requires TLS, ' +
  'or the member may have rejected the client certificate (see its log)';

/** @param details the grpc-js error details of a call that could not connect */
export function connectReason(details: string): string {
  if (details.startsWith('Deadline exceeded')) return 'no response';
  const text =
    /^No connection established\. Last error: (?:Error: )?([\s\S]*?)\. Resolution note:/.exec(
      details,
    )?.[1];
  if (text === undefined) return details;
  if (text.startsWith('Failed to connect')) return CLOSED;
  // 40A3E9036F7F0000:error:0A00045C:SSL routines:ssl3_read_bytes:tlsv13 alert certificate
  // required:../deps/…
  const ofTls = /^[0-9A-F]+:error:[0-9A-F]+:SSL routines:[^:]*:([^:]+):/.exec(text)?.[1];
  return ofTls === undefined ? withoutAdvice(text) : `TLS: ${ofTls}`;
}

/** Whether a reason points to the settings, and not to a member that is down. */
export async function isTlsReason(reason: string, url: string): Promise<boolean> {
  if (reason !== CLOSED) return /^TLS: |certificate|altnames/i.test(reason);
  // A port forwarder also closes connections while its member starts, but completes no handshake.
  const { target, host, isSocket } = parseEndpoint(url, true);
  const address = isSocket ? { path: target } : { host, port: Number(target.split(':').at(-1)) };
  const socket = connect({ ...address, rejectUnauthorized: false }).on('error', () => {});
  return once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_MS) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
