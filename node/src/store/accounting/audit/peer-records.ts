// Audits administrative requests on the peer port, where pods join and leave the cluster and
// restores are uploaded.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { GrpcStatus } from '../../../foundation/base/index.ts';
import type { PeerRoute } from '../../peer/index.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Route } from '../../../foundation/wire/route.ts';
import { Level, type Policy } from './policy.ts';
import type { Records } from './records.ts';
import { quoted } from './texts.ts';

/** By path. */
const VERBS = new Map(Object.values<Route>(PEER_ROUTES).map((one) => [one.path, one.auditVerb]));
/** Requests with a short body that identifies the affected member. */
const LOGGED_WITH_BODY = new Set(['member-add', 'member-remove']);
const MAX_BODY_CHARACTERS = 4_096;
const FIRST_ERROR = 400;
/** The prefix that a dual-stack listener adds to IPv4 addresses. */
const MAPPED = /^::ffff:(?=.+\.)/;

type Routes = Readonly<Record<string, PeerRoute>>;

/** Wraps the routes that change something, so that they are recorded. */
export function recordedRoutes(routes: Routes, records: Records, policy: () => Policy): Routes {
  return Object.fromEntries(
    Object.entries(routes).map(([path, route]) => {
      const verb = VERBS.get(path);
      return [path, verb === undefined ? route : recorded(route, verb, records, policy)];
    }),
  );
}

function recorded(
  route: PeerRoute,
  verb: string,
  records: Records,
  policy: () => Policy,
): PeerRoute {
  const verbs = [verb, 'write'];
  return (request, response) => {
    const certificate = commonNameOf(request);
    const level = policy().levelOf(certificate, verbs, undefined);
    if (request.method === 'GET' || level === Level.none) return route(request, response);
    const startedMs = records.clock.monotonicMs();
    const about = describeRequest(
      request,
      certificate,
      verb,
      records.idOfNumber(records.newRequestNumber()),
    );
    const body = LOGGED_WITH_BODY.has(verb) ? bodyOf(request) : () => '';
    const errorField = captureError(response);
    const serve = (first = 0): void => {
      response.once('close', () => {
        const { statusCode } = response;
        const code = statusCode < FIRST_ERROR ? 'OK' : `HTTP ${statusCode}`;
        const of = first === 0 ? '' : `,"of":${first}`;
        const micros = Math.round((records.clock.monotonicMs() - startedMs) * 1000);
        records.add(
          `${about}${body()}${of},"code":"${code}"${errorField()},"latencyMicros":${micros}`,
        );
      });
      route(request, response);
    };
    if (!records.isBlocking) return serve();
    const first = records.add(`${about},"stage":"asked"`);
    records.written(first, GrpcStatus.Unavailable, 'the request was not executed')?.then(
      () => serve(first),
      (error: unknown) => {
        response.writeHead(503, { 'Content-Type': 'text/plain' });
        response.end(`${String(error)}\n`);
      },
    );
  };
}

function describeRequest(
  { socket, method = '', url = '' }: IncomingMessage,
  certificate: string,
  verb: string,
  requestId: string,
): string {
  const name = certificate === '' ? '' : `"certificate":${quoted(certificate)},`;
  const address = quoted(`${socket.remoteAddress?.replace(MAPPED, '')}:${socket.remotePort}`);
  const asked = quoted(`${method} ${url}`);
  const origin = `${name}"address":${address},"via":"peer"`;
  return `${origin},"verb":"${verb}","requestId":"${requestId}","asked":${asked}`;
}

function commonNameOf({ socket }: IncomingMessage): string {
  const { getPeerCertificate } = socket as Partial<TLSSocket>; // present only with TLS
  const subject = getPeerCertificate?.call(socket as TLSSocket).subject as
    { readonly CN?: string | string[] } | undefined; // absent without a certificate
  return subject?.CN === undefined ? '' : String(subject.CN);
}

/**
 * Observes the body as the route reads it. The returned function formats it as a field with a
 * leading comma.
 */
function bodyOf(request: IncomingMessage): () => string {
  let text = '';
  const emit = request.emit.bind(request);
  request.emit = (event: string | symbol, ...args: unknown[]): boolean => {
    if (event === 'data' && text.length < MAX_BODY_CHARACTERS) text += String(args[0]);
    return emit(event, ...args);
  };
  return () => (text === '' ? '' : `,"request":${quoted(text.slice(0, MAX_BODY_CHARACTERS))}`);
}

/**
 * Observes an error response, which is text or JSON with a message. The returned function formats
 * it as a field with a leading comma.
 */
function captureError(response: ServerResponse): () => string {
  let text = '';
  const end = response.end.bind(response) as (...args: unknown[]) => ServerResponse;
  response.end = (...args: unknown[]): ServerResponse => {
    const [reply] = args;
    if (response.statusCode >= FIRST_ERROR && reply instanceof Uint8Array)
      text = Buffer.from(reply).toString().trim();
    return end(...args);
  };
  return () => {
    if (text === '') return '';
    const message = /"message":("(?:[^"\\]|\\.)*")/.exec(text)?.[1];
    return `,"error":${message ?? quoted(text.slice(0, MAX_BODY_CHARACTERS))}`;
  };
}
