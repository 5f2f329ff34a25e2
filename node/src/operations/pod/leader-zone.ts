// Finds out whether this pod runs in a zone whose members are preferred as leaders.
import type { Logger, World } from '../../foundation/base/index.ts';
import {
  ENDPOINT_SLICES,
  leaderZonesOf,
  memberSlices,
  zonesOf,
  type KubernetesApi,
  type StatefulSet,
} from '../kubernetes/index.ts';
import type { Pods } from './pods.ts';

/** A zone is unknown until the pod is in an EndpointSlice, and until its node has the label. */
const RETRY_MS = 30_000;

interface LeaderZoneDeps {
  readonly world: World;
  readonly logger: Logger;
  readonly api: Pick<KubernetesApi, 'list'>;
  readonly pods: Pods;
}

export class LeaderZone {
  private readonly deps: LeaderZoneDeps;
  private zone: string | undefined;
  private lookedUpMs = -Infinity;

  constructor(deps: LeaderZoneDeps) {
    this.deps = deps;
  }

  /** Never rejects. Without a preference, it sends no request. */
  async isListedIn(set: StatefulSet): Promise<boolean> {
    const leaderZones = leaderZonesOf(set);
    if (leaderZones.length === 0) return false;
    this.zone ??= await this.lookUp();
    return this.zone !== undefined && leaderZones.includes(this.zone);
  }

  private async lookUp(): Promise<string | undefined> {
    const { api, pods, world, logger } = this.deps;
    const nowMs = world.clock.monotonicMs();
    if (nowMs - this.lookedUpMs < RETRY_MS) return undefined;
    this.lookedUpMs = nowMs;
    const selection = { namespace: pods.namespace, labelSelector: memberSlices(pods.statefulSet) };
    try {
      return zonesOf(await api.list(ENDPOINT_SLICES, selection)).get(pods.nameOf(pods.ordinal));
    } catch (error) {
      logger.warn("failed to look up the pod's zone; retrying", { error: String(error) });
      return undefined;
    }
  }
}
