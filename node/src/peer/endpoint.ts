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
