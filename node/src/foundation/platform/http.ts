// Shared node:http helpers: requests with timeouts, and bodies with size limits.
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import type { SecureContext, TLSSocket } from 'node:tls';
import { concatBytes } from '../base/bytes.ts';
import { resolver } from './dns/resolver.ts';
import { checkServerName } from './x509/names.ts';
import { serverNameOf, verifyServerLikeGo } from './x509/trust.ts';

/**
 * Not imported, because an import evaluates every export and one of them loads the `fetch` client.
 * That costs an eighth of the startup time and 3 MB, and members do not use it.
 */
export const http = process.getBuiltinModule('node:http');

/** `secureContext` comes from `createTlsContext`. */
export type HttpOptions = RequestOptions & { readonly secureContext?: SecureContext };

/**
 * Starts a request, which the caller must end. `timeout` includes connecting, because a deleted
 * pod's address may never respond.
 */
export function requestTo(url: URL, options: HttpOptions): ClientRequest {
  const protocol = url.protocol === 'https:' ? process.getBuiltinModule('node:https') : http;
  const request = protocol.request(url, {
    agent: false,
    lookup: resolver.lookup,
    checkServerIdentity: checkServerName,
    servername: serverNameOf(url.hostname.replace(/^\[|\]$/g, '')),
    ...options,
  });
  const { secureContext } = options;
  if (secureContext !== undefined && url.protocol === 'https:')
    request.once('socket', (socket) => verifyServerLikeGo(socket as TLSSocket, secureContext));
  if (options.timeout !== undefined)
    request.once('timeout', () => request.destroy(new Error(`request to ${url.host} timed out`)));
  return request;
}

/** The response body of a GET, regardless of status. */
export async function getText(url: URL, options: HttpOptions): Promise<string> {
  return readText(await responseTo(requestTo(url, options).end()), Infinity);
}

/** Resolves when the response headers arrive. */
export function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.once('response', resolve);
    // Keep listening, so that a later socket error is not an unhandled event.
    request.on('error', reject);
    request.once('close', () => reject(new Error('connection closed')));
  });
}

/** The body exceeds the reader's limit. Servers respond with 413. */
export class BodyTooLargeError extends Error {
  constructor() {
    super('body too large');
    this.name = 'BodyTooLargeError';
  }
}

/**
 * Rejects with BodyTooLargeError above `limitBytes`, and with an Error if the body is truncated.
 */
export async function readBody(message: IncomingMessage, limitBytes: number): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  // With no encoding set, node:http yields bytes.
  for await (const part of message as AsyncIterable<Uint8Array>) {
    length += part.length;
    if (length > limitBytes) throw new BodyTooLargeError();
    parts.push(part);
  }
  if (!message.complete) throw new Error('unexpected EOF');
  return concatBytes(parts);
}

export async function readText(message: IncomingMessage, limitBytes: number): Promise<string> {
  return new TextDecoder().decode(await readBody(message, limitBytes));
}

/**
 * The kernel lowers this to its maximum. Node's default of 511 drops connections when many clients
 * reconnect.
 */
export const LISTEN_BACKLOG = 2 ** 31 - 1;
