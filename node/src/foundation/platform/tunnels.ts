// `kubectl binnacle` runs commands on the user's machine. It gives them Unix sockets that lead to the
// API server and to the members' ports, whose names resolve only inside Kubernetes.
import { join } from 'node:path';

/** `Tunnels` as JSON. */
export const TUNNELS_VARIABLE = 'BINNACLE_TUNNELS';

export interface Tunnels {
  readonly directory: string;
  /** Matches the names of the member pods. Its first group is the ordinal. */
  readonly hostPattern: string;
  /** The member that stands in for the one in the command's own pod. */
  readonly ownHost: string;
}

export const apiSocketIn = (directory: string): string => join(directory, 'api');

export const memberSocketIn = (directory: string, ordinal: number, port: number): string =>
  join(directory, `${ordinal}-${port}`);

/** Undefined unless the plugin has started this process. */
export function tunnels(): Tunnels | undefined {
  const text = process.env[TUNNELS_VARIABLE];
  // Only the plugin sets it.
  return text === undefined ? undefined : (JSON.parse(text) as Tunnels);
}

/** The socket to connect to instead of this address, if there is one. */
export function tunnelTo(host: string, port: number): string | undefined {
  const { directory, hostPattern } = tunnels() ?? {};
  if (directory === undefined || hostPattern === undefined) return undefined;
  const ordinal = new RegExp(hostPattern).exec(host)?.[1];
  return ordinal === undefined ? undefined : memberSocketIn(directory, Number(ordinal), port);
}
