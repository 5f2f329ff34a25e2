// What a listener accepts, and whether a socket that it has accepted still qualifies.
import type { Socket } from 'node:net';
import type { Activity } from '../../foundation/platform/connections/victims.ts';
import { isStillAccepted, type Acceptance, type Security } from './admission.ts';
import type { Connection } from './h2/connection.ts';
import type { TlsOptions } from './tls.ts';

/** A TCP host and port (0 for any free port), or a Unix socket. */
export interface ListenOptions {
  readonly host?: string;
  readonly port?: number;
  readonly socketPath?: string;
  readonly tls?: TlsOptions;
  /** Called for each new connection. Overrides `tls`. */
  readonly acceptance?: () => Acceptance;
  /** Takes the HTTP/2 connections, which are then not served. */
  readonly onHttp2?: (socket: Socket) => void;
}

/** The state of an accepted socket. */
export interface AcceptedSocket {
  readonly options: ListenOptions;
  /** Undefined until the connection is admitted. */
  security: Security | undefined;
  /** Undefined for HTTP/1.1. */
  connection: Connection | undefined;
  activity: () => Activity;
}

export function acceptanceOf({ acceptance, tls }: ListenOptions): Acceptance {
  return acceptance === undefined ? { plain: tls === undefined, tls } : acceptance();
}

/** A connection that is not admitted yet is checked on admission. */
export function isAccepted({ options, security }: AcceptedSocket): boolean {
  return security === undefined || isStillAccepted(security, acceptanceOf(options));
}
