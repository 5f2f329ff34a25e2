// A request handler on the peer port, independent of the transport that carries the request.
import { utf8FromText } from '../base/index.ts';

export interface EndpointRequest {
  /** Excludes the query string. */
  readonly path: string;
  /** Returns the first value of a header. `name` must be lowercase. */
  header(name: string): string | undefined;
  /** @throws EtcdError RequestTooLarge */
  body(): Promise<Uint8Array>;
}

export interface EndpointResponse {
  readonly status: number;
  readonly type: string;
  readonly body: Uint8Array;
}

export interface Endpoint {
  readonly method: 'GET' | 'POST';
  handle(request: EndpointRequest): Promise<EndpointResponse>;
}

export function plain(status: number, text: string): EndpointResponse {
  return { status, type: 'text/plain; charset=utf-8', body: utf8FromText(text) };
}

/** Finds `path`, or else the longest entry that ends in a slash and contains it. */
export function routeFor<T>(table: Readonly<Record<string, T>>, path: string): T | undefined {
  if (Object.hasOwn(table, path)) return table[path];
  const parents = Object.keys(table).filter((one) => one.endsWith('/') && path.startsWith(one));
  return table[parents.sort().at(-1) ?? ''];
}
