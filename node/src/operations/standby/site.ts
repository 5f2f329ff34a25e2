// What a member's standby code needs from the place where its cluster runs: Kubernetes, a local
// supervisor or the simulation.
import type { Promotion, StandbyState } from '../standby-state/index.ts';
import type { PromotionMark } from '../../foundation/base/index.ts';
import type { FollowerPlace, StandbySource } from './follower.ts';
import type { StandbySettings } from './role.ts';

export interface Site extends FollowerPlace {
  /** NAMESPACE/NAME, or NAME outside Kubernetes. */
  readonly cluster: string;
  /** Known once `read` has succeeded. */
  installationId(): string;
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
  /** What the cluster's own destination announces. Empty if the cluster does not archive. */
  ownPromotions(): Promise<readonly PromotionMark[]>;
  /** Called just before the promoted data appears in the data directory. */
  beforeInstall(promotion: Promotion): Promise<void>;
  announce(reason: 'Promoted' | 'PromotionRefused' | 'BecameStandby', message: string): void;
}

/** The part that is the same for all members. */
export type ClusterSite = Omit<Site, 'name' | 'dataDir'>;
