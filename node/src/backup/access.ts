// Connection settings for the cluster that a backup or restore works on.
import type { Login, TlsOptions } from '../client/index.ts';
import type { Owner } from './owner.ts';

/** Certificate files for the client and peer ports. */
export interface ClusterTls {
  readonly client: TlsOptions;
  /** An in-place restore connects to the peer ports, which require a peer certificate. */
  readonly peer: TlsOptions | undefined;
}

export interface ClusterAccess extends Owner {
  /** Recorded in the manifest. Operators type it to confirm an in-place restore. */
  readonly name: string;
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
