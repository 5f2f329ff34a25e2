// A method of installing the kit.
import type { ClusterConfigInput } from '../../../node/src/cluster-config/index.ts';

/** What a user writes; the same keys for the chart and the Pulumi program. */
export type Config = ClusterConfigInput;

export interface Installation {
  readonly name: string;
  /** Installs, or brings what is installed in line with a changed configuration. */
  apply(config: Config): Promise<void>;
  /** The chart only: `helm upgrade` with these flags. */
  readonly upgrade?: (config: Config, flags: readonly string[]) => Promise<void>;
  /** The chart only: the manifest of the last revision. */
  readonly manifest?: () => Promise<string>;
  /** Uninstalls. The volumes and the cluster state ConfigMap remain. */
  remove(): Promise<void>;
}
