// Connection settings for the cluster that a command or a job works on.
import { join } from 'node:path';
import { Client, type Login, type TlsOptions } from '../../foundation/client/index.ts';

/** Certificate files for the client and peer ports. */
export interface ClusterTls {
  readonly client: TlsOptions;
  /** An in-place restore connects to the peer ports, which require a peer certificate. */
  readonly peer: TlsOptions | undefined;
}

export interface ClusterAccess {
  /** Recorded in the manifests of backups. Operators type it to confirm an in-place restore. */
  readonly name: string;
  /** The name in older backups that were taken with the same settings. */
  readonly formerName?: string;
  /** Set on Kubernetes. */
  readonly namespace?: string | undefined;
  readonly endpoints: readonly string[];
  readonly tls: ClusterTls | undefined;
  /**
   * A user with the root role. Needed when authentication is enabled and the certificate does not
   * identify such a user.
   */
  readonly login?: Login;
  /** Required common name of peer certificates. If undefined, the address is verified instead. */
  readonly peerName?: string;
  /** Data directories by member name, if they are on this machine. */
  readonly dataDirs?: ReadonlyMap<string, string>;
  /** The directory with clients.json, if the kit or the local supervisor manages the cluster. */
  readonly stateDir?: string;
  readonly kind: 'endpoints' | 'local' | 'kubernetes';
}

export function openClient(access: ClusterAccess): Client {
  return new Client({
    endpoints: access.endpoints,
    ...access.login,
    ...(access.tls === undefined ? {} : { tls: access.tls.client }),
  });
}

/** The files of a TLS Secret that is mounted at `directory`. */
export const secretFiles = (directory: string) => ({
  caFile: join(directory, 'ca.crt'),
  certFile: join(directory, 'tls.crt'),
  keyFile: join(directory, 'tls.key'),
});
