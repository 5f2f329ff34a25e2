// Enforces the allowed origins (--cors) and the allowed host names for plaintext requests
// (--host-whitelist), like etcd's access controller.
import type { Logger } from '../../../foundation/base/logger.ts';
import type { HttpHandler, HttpHead, HttpResponder } from './exchange.ts';

/** A list that is empty or contains `*` allows everything. */
export interface HttpAccess {
  /** Values of the `Origin` header, such as `https://console.example.com`. */
  readonly origins: readonly string[];
  /** Values of the `Host` header, without the port. */
  readonly hostnames: readonly string[];
}

/** Wraps `handler` with the host and origin checks. */
export function withAccessControl(
  handler: HttpHandler,
  access: HttpAccess,
  logger: Logger,
): HttpHandler {
  return (request, responder) => {
    const { origin = '' } = request.headers;
    if (!isHostAllowed(request, access)) {
      const hostname = hostnameOf(request);
      logger.warn('denied an HTTP request whose Host header is not in --host-whitelist', {
        host: hostname,
      });
      responder.respond(421, TEXT, unknownHost(hostname));
      return undefined;
    }
    const isAnyAllowed = isAllowed(access.origins, '*');
    const shown = isAnyAllowed ? '*' : isAllowed(access.origins, origin) ? origin : undefined;
    const allowing = shown === undefined ? responder : withHeaders(responder, corsHeaders(shown));
    if (request.method !== 'OPTIONS') return handler(request, allowing);
    allowing.respond(200, {}, '');
    return undefined;
  };
}

/** With TLS, the certificate already restricts the server's names. */
export function isHostAllowed(head: HttpHead, { hostnames }: HttpAccess): boolean {
  return head.isSecure || isAllowed(hostnames, hostnameOf(head));
}

const hostnameOf = ({ headers: { host = '' } }: HttpHead): string =>
  host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1');

const TEXT = { 'Content-Type': 'text/plain; charset=utf-8' } as const;

const isAllowed = (list: readonly string[], one: string): boolean =>
  list.length === 0 || list.includes('*') || list.includes(one);

const corsHeaders = (origin: string): Record<string, string> => ({
  'Access-Control-Allow-Methods': 'POST, GET, OPTIONS, PUT, DELETE',
  'Access-Control-Allow-Origin': origin,
  'Access-Control-Allow-Headers': 'accept, content-type, authorization',
});

function withHeaders(responder: HttpResponder, more: Record<string, string>): HttpResponder {
  return {
    respond: (status, headers, body) => responder.respond(status, { ...more, ...headers }, body),
    start: (status, headers) => responder.start(status, { ...more, ...headers }),
    write: (part) => responder.write(part),
    drained: () => responder.drained(),
    end: () => responder.end(),
    disconnect: () => responder.disconnect?.(),
    onClose: (callback) => responder.onClose(callback),
  };
}

const unknownHost = (hostname: string): string => `
The Host header ${JSON.stringify(hostname)} is not allowed.

To prevent DNS rebinding attacks (CVE-2018-5702), requests without TLS must use a listed host name. Either:
- use TLS, which accepts any host name, or
- allow this name: --host-whitelist ${JSON.stringify(hostname)}
`;
