// Requests to any path, including those that no route declares.
import {
  createPeerAgent,
  exchange,
  type PeerAgent,
  type PeerRequestOptions,
  type PeerResponse,
} from '../http-client.ts';
import type { PeerTls } from '../options.ts';

interface Options extends PeerRequestOptions {
  /** Without an agent, the request opens its own connection using `tls`. */
  readonly agent?: PeerAgent;
  readonly tls?: PeerTls | undefined;
}

export const peerGet = (url: string, path: string, options: Options = {}): Promise<PeerResponse> =>
  send('GET', url, path, options);

export function peerPost(
  url: string,
  path: string,
  body: Uint8Array,
  contentType: string,
  options: Options = {},
): Promise<PeerResponse> {
  const headers = { ...options.headers, 'Content-Type': contentType };
  return send('POST', url, path, { ...options, headers, body });
}

async function send(method: string, url: string, path: string, options: Options) {
  const agent = options.agent ?? createPeerAgent(options.tls, options.timeoutMs);
  try {
    return await exchange(agent, method, url, path, options);
  } finally {
    if (options.agent === undefined) agent.close();
  }
}
