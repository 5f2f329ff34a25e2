// The handler of a route, independent of what carries the request: the peer port, a packet or the
// probe port.
import { utf8FromText } from '../../foundation/base/index.ts';
import type { Route } from '../../foundation/wire/route.ts';

export interface EndpointRequest {
  readonly method: string;
  readonly path: string;
  /** The query string with its question mark, or ''. */
  readonly search: string;
  /** Returns the first value of a header. `name` must be lowercase. */
  header(name: string): string | undefined;
  /** @throws EtcdError RequestTooLarge */
  body(): Promise<Uint8Array>;
  /** Reads a body of any size. */
  chunks(): AsyncIterable<Uint8Array>;
  /** Closes the connection, which makes `chunks` throw. */
  abort(): void;
  /** Over HTTP: runs the callback once the response has been sent or dropped. */
  onClosed?(callback: () => void): void;
}

export interface EndpointResponse {
  readonly status: number;
  readonly type: string;
  readonly body: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  /** Close the connection afterwards, instead of reading the rest of the request. */
  readonly abandonsRequest?: boolean;
}

type Handler = (request: EndpointRequest) => Promise<EndpointResponse> | EndpointResponse;

export interface Endpoint {
  readonly route: Route;
  readonly handle: Handler;
  /** Turns the handler's error into a response. Without it, the request fails. */
  readonly failure?: (error: unknown) => EndpointResponse;
}

export const endpoint = (route: Route, handle: Handler): Endpoint => ({ route, handle });

/** Callers parse error responses, and their format differs between groups of routes. */
export function withFailure(
  failure: (error: unknown) => EndpointResponse,
  endpoints: readonly Endpoint[],
): Endpoint[] {
  return endpoints.map((one) => ({ ...one, failure }));
}

/** Checks the method and runs the handler. */
export async function dispatch(
  { route, handle, failure }: Endpoint,
  request: EndpointRequest,
): Promise<EndpointResponse> {
  if (!acceptsMethod(route, request.method)) {
    const headers = { Allow: route.methods.join(', '), 'X-Content-Type-Options': 'nosniff' };
    return { ...plain(405, 'Method Not Allowed\n'), headers };
  }
  try {
    return await handle(request);
  } catch (error) {
    if (failure === undefined) throw error;
    return failure(error);
  }
}

export const acceptsMethod = (route: Route, method: string | undefined): boolean =>
  route.passesAnyMethod === true || route.methods.some((one) => one === method);

/** Whether a route with the path `pattern` serves `path`. */
export const matches = (pattern: string, path: string): boolean =>
  pattern.endsWith('/') ? path.startsWith(pattern) : path === pattern;

export const endpointFor = (endpoints: readonly Endpoint[], path: string): Endpoint | undefined =>
  endpoints.find(({ route }) => matches(route.path, path));

export function splitUrl(url = ''): Pick<EndpointRequest, 'path' | 'search'> {
  const path = url.replace(/\?.*$/s, '');
  return { path, search: url.slice(path.length) };
}

/** A request that has arrived completely. The names of `headers` must be lowercase. */
export function bufferedRequest(
  method: string,
  url: string,
  headers: Readonly<Record<string, string | undefined>>,
  body: Uint8Array,
): EndpointRequest {
  return {
    method,
    ...splitUrl(url),
    header: (name) => headers[name],
    body: async () => body,
    async *chunks() {
      yield body;
    },
    abort() {},
  };
}

export function plain(status: number, text: string): EndpointResponse {
  return { status, type: 'text/plain; charset=utf-8', body: utf8FromText(text) };
}

/** A successful response, from text that is already JSON. */
export function json(text: string): EndpointResponse {
  return { status: 200, type: 'application/json', body: utf8FromText(text) };
}

/** Ends with a newline, because operators also read these responses. */
export function jsonLine(status: number, value: unknown): EndpointResponse {
  return { ...json(`${JSON.stringify(value)}\n`), status };
}
