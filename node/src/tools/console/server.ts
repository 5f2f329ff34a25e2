// The console's local, single-user HTTP server. It caches nothing: every request is served from
// the cluster.
import { once } from 'node:events';
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { finished } from 'node:stream/promises';
import { http } from '../../foundation/platform/http.ts';
import { PAGE_HEADERS, admit, type Address } from './admission.ts';
import { ClusterReads } from './cluster-reads.ts';
import { detailedProblemOf } from './denials.ts';
import { Jobs } from './jobs.ts';
import type { ConsoleOptions } from './options.ts';
import { Outage } from './outage.ts';
import { pageFile } from './page-files.ts';
import { PAGE_TYPES } from './page-types.ts';
import { Parameters, RequestError } from './parameters.ts';
import { ROUTES, type Context } from './routes.ts';

const HOST = '127.0.0.1';
/** A call's parameters, with the names of keys, are in its URL. Chromium sends up to 2 MiB. */
const MAX_HEADER_BYTES = 4 * 1024 * 1024;
const STATUS = { rights: 403, quorum: 503, changed: 409, request: 400, other: 500 } as const;

export interface Console {
  /** Includes the access token. */
  readonly url: string;
  close(): Promise<void>;
}

/** @throws Error EADDRINUSE if the port is in use */
export async function startConsole(options: ConsoleOptions): Promise<Console> {
  const reads = new ClusterReads(options.client);
  const deps = { ...options, reads, jobs: new Jobs(), outage: new Outage(options.examine) };
  const token = randomBytes(18).toString('base64url');
  let address: Address = { host: '', token };
  const server = http.createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (request, response) => {
    handle(request, response, address, deps).catch((error: unknown) => {
      if (!response.headersSent) response.writeHead(500);
      response.end(error instanceof Error ? error.message : '');
    });
  });
  server.listen(options.port, HOST);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo; // it listens on TCP
  address = { host: `${HOST}:${port}`, token };
  return {
    url: `http://${address.host}/${token}/`,
    async close() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
}

type Deps = Omit<Context, 'signal' | 'body'> & { readonly outage: Outage };

async function handle(
  request: IncomingMessage,
  response: ServerResponse,
  address: Address,
  deps: Deps,
): Promise<void> {
  for (const [name, value] of Object.entries(PAGE_HEADERS)) response.setHeader(name, value);
  const admission = admit(request.url ?? '', request.headers, address);
  if ('refused' in admission) {
    response.writeHead(admission.refused, { 'content-type': 'text/plain; charset=utf-8' });
    response.end(`Binnacle console: ${admission.reason}\n`);
    return;
  }
  const { path, query } = admission;
  const [, name] = /^api\/([a-z-]+)$/.exec(path) ?? [];
  if (name !== undefined) return handleCall(name, query, request, response, deps);
  const file = path === '' ? 'index.html' : path.replace(/^page\//, '');
  const type = PAGE_TYPES.get(file);
  const contents = type === undefined ? 'Not found.\n' : await pageFile(file);
  response.writeHead(type === undefined ? 404 : 200, { 'content-type': type ?? 'text/plain' });
  response.end(contents);
}

async function handleCall(
  name: string,
  query: string,
  request: IncomingMessage,
  response: ServerResponse,
  deps: Deps,
): Promise<void> {
  const leaving = new AbortController();
  // Stop working when the page disconnects.
  response.once('close', () => leaving.abort(new Error('the page disconnected')));
  const { signal } = leaving;
  const body = request.iterator({ destroyOnReturn: false });
  const send = async (value: unknown): Promise<void> => {
    if (!response.headersSent) response.writeHead(200, { 'content-type': 'application/x-ndjson' });
    // An export formats its own lines.
    const text = typeof value === 'string' ? value : `${JSON.stringify(value)}\n`;
    if (!response.write(text)) await once(response, 'drain', { signal });
  };
  const context = { ...deps, signal, body };
  let parameters: Parameters | undefined;
  try {
    const route = ROUTES[name];
    if (route === undefined) throw new RequestError('request', `unknown route ${name}`);
    if (request.method !== route.method)
      throw new RequestError('request', `${name} requires ${route.method}`);
    if (route.isChange === true && !deps.isWritable)
      throw new RequestError(
        'rights',
        'This console is read-only.',
        deps.source === undefined
          ? 'To change keys, restart it with: binnacle console --write'
          : 'To bring keys back, use: binnacle restore --prefix',
      );
    parameters = new Parameters(decodeURIComponent(query));
    for await (const value of route.run(parameters, context)) await send(value);
  } catch (error) {
    if (signal.aborted) return;
    const problem = await deps.outage.explain(await detailedProblemOf(error, parameters, context));
    if (!response.headersSent)
      response.writeHead(STATUS[problem.kind], { 'content-type': 'application/x-ndjson' });
    response.write(`${JSON.stringify({ problem })}\n`);
  }
  // A browser reads the response only after its upload is complete.
  await body.return?.();
  await finished(request.resume()).catch(() => {});
  response.end();
}
