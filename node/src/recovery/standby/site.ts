// What a member's standby code needs from the place where its cluster runs: Kubernetes, a local
// supervisor or the simulation.
import type { Promotion, StandbyState } from '../../base/index.ts';
import type { FollowerPlace, StandbySource } from './follower.ts';
import type { StandbySettings } from './role.ts';

export interface Site extends FollowerPlace {
  /** NAMESPACE/NAME, or NAME outside Kubernetes. */
  readonly cluster: string;
  /** The member's name. */
  readonly name: string;
  /** Undefined without standby.from. */
  readonly source: StandbySource | undefined;
  settings(): Promise<StandbySettings>;
  read(): Promise<StandbyState>;
  /**
   * Changes the cluster's state atomically, unless `change` returns undefined.
   * @returns the state that it wrote, if any
   */
  update(
    change: (state: StandbyState) => StandbyState | undefined,
  ): Promise<StandbyState | undefined>;
  /** Called just before the promoted data appears in the data directory. */
  beforeInstall(promotion: Promotion): Promise<void>;
  announce(reason: 'Promoted' | 'BecameStandby', message: string): void;
}
