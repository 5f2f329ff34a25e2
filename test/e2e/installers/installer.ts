// What every way of installing Binnacle can do.
import type { ClusterConfigInput } from '../../../node/src/operations/cluster-config/index.ts';
import type { Version } from '../cluster/releases.ts';

/** The same keys serve as Helm's values and as a stack's settings. */
export type Config = ClusterConfigInput;

export interface Installer {
  /** Writes the configuration where the tool reads it. */
  configure(config: Config, version: Version): Promise<void> | void;
  /** Resolves with the tool's output when it reports success. */
  deploy(): Promise<string>;
  /** Checks that another deployment would change nothing. */
  assertNoDiff(): Promise<void>;
  uninstall(): Promise<unknown>;
  /** Stops the tool's own processes. */
  stop?(): Promise<unknown>;
}
