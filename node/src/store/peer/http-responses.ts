// Writes HTTP responses in the same form as etcd's handlers.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { utf8FromText } from '../../foundation/base/text.ts';
import type { Route } from '../../foundation/wire/route.ts';
import { acceptsMethod } from './endpoint.ts';

/** Equivalent to Go's http.Error. */
export function sendText(response: ServerResponse, status: number, text: string): void {
  sendResponse(response, status, `${text}\n`, {
    'Content-Type': 'text/plain; charset=utf-8',
    'X-Content-Type-Options': 'nosniff',
  });
}

export function sendJson(response: ServerResponse, status: number, value: unknown): void {
  sendResponse(response, status, `${JSON.stringify(value)}\n`, {
    'Content-Type': 'application/json',
  });
}

function sendResponse(
  response: ServerResponse,
  status: number,
  text: string,
  headers: Readonly<Record<string, string>>,
): void {
  if (response.headersSent || response.destroyed) return;
  const body = utf8FromText(text);
  response.writeHead(status, { ...headers, 'Content-Length': body.length });
  response.end(body);
}

/** Returns true if the request uses a method of the route; otherwise responds with 405. */
export function allowMethod(
  request: IncomingMessage,
  response: ServerResponse,
  route: Route,
): boolean {
  if (acceptsMethod(route, request.method)) return true;
  response.setHeader('Allow', route.methods.join(', '));
  sendText(response, 405, 'Method Not Allowed');
  return false;
}
