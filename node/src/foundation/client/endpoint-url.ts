// Parses an endpoint as etcd's client does (client/v3/internal/endpoint/endpoint.go).
import { tunnelTo } from '../platform/tunnels.ts';

export interface EndpointUrl {
  /** `host:port`, or the path of a socket. */
  readonly target: string;
  readonly isSocket: boolean;
  /** The name that the server's certificate must have. IPv6 addresses have no brackets. */
  readonly host: string;
  readonly isSecure: boolean;
}

const SOCKET = /^unix(?<secure>s?):(?:\/\/)?(?<path>.+)$/;
/** Only a URL can have a user or a path, both of which are ignored. */
const URL_FORM = /^(?<scheme>https?):\/\/(?:[^/@]*@)?(?<address>[^/?#]+)(?:[/?#].*)?$/i;
const ADDRESS =
  /^(?:\[(?<bracketed>[\w:.-]+(?:%[\w.-]+)?)\]|(?<name>[^/\s:[\]]*))(?::(?<port>\d+))?$/i;
/** gRPC's default, whatever the scheme. */
const DEFAULT_PORT = '443';

/** @throws TypeError if `url` is not a valid endpoint */
export function parseEndpoint(url: string, tlsByDefault: boolean): EndpointUrl {
  const { secure, path } = SOCKET.exec(url)?.groups ?? {};
  if (path !== undefined) {
    const host = path.slice(path.lastIndexOf('/') + 1).replace(/:\d+$/, '');
    return { target: path, isSocket: true, host, isSecure: secure === 's' || tlsByDefault };
  }
  const { scheme, address = url.replace(/\/$/, '') } = URL_FORM.exec(url)?.groups ?? {};
  const { bracketed, name, port } = ADDRESS.exec(address)?.groups ?? {};
  // Without a scheme, a missing port is far more likely a mistake than a server on port 443.
  if ((bracketed ?? name) === undefined || (port ?? scheme) === undefined) {
    throw new TypeError(
      `an endpoint must be http://host:port, https://host:port, host:port or unix://path: ${url}`,
    );
  }
  const host = bracketed?.replace('%25', '%') ?? (name || 'localhost');
  const tunnel = tunnelTo(host, Number(port));
  return {
    target: tunnel ?? `${host.includes(':') ? `[${host}]` : host}:${port ?? DEFAULT_PORT}`,
    isSocket: tunnel !== undefined,
    host,
    isSecure: scheme === undefined ? tlsByDefault : scheme.toLowerCase() === 'https',
  };
}
