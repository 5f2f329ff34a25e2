// Collects the inputs for the startup decision.
import type { Logger, MemberId, World } from '../../foundation/base/index.ts';
import {
  SPARE_ORDINAL,
  findClaim,
  isKubernetesError,
  isRetiring,
  storageGenerationOf,
  type KubernetesApi,
  type RecordStore,
} from '../kubernetes/index.ts';
import type { DiskState, Volume } from './disk.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';
import type { ProgressStore } from './progress-store.ts';
import { runsOn, type PeerReport, type Situation } from './situation.ts';
import { wantedMembers, type Scale } from './stateful-set.ts';
import { hasUnusedVolume } from './unused-volume.ts';

/** How long a pod with data waits for an unreachable API server before deciding without it. */
const API_WAIT_MS = 15_000;

export interface GatherDeps {
  readonly world: World;
  readonly logger: Logger;
  readonly api: KubernetesApi;
  readonly pods: Pods;
  readonly volume: Volume;
  readonly records: RecordStore;
  readonly progress: ProgressStore;
  readonly client: PeerClient;
}

interface ObserverDeps extends Omit<GatherDeps, 'volume' | 'client'> {
  readonly volume: Pick<Volume, 'isBlank' | 'members'>;
  readonly client: Pick<PeerClient, 'survey' | 'stateOf'>;
}

export interface Gathered {
  readonly situation: Situation;
  /** Undefined while the API server is unreachable. */
  readonly wanted: Scale | undefined;
}

/**
 * @param sinceMs monotonic time at which discovery started or a new request was seen
 * @throws KubernetesError if the API server is unreachable and the volume is not enough to decide;
 * Error if the cluster state ConfigMap is invalid
 */
export async function gather(
  { world, logger, api, pods, volume, records, progress, client }: ObserverDeps,
  disk: DiskState,
  sinceMs: number,
): Promise<Gathered> {
  const waitedMs = world.clock.monotonicMs() - sinceMs;
  const about: MemberId | undefined = disk.kind === 'data' ? disk.memberId : undefined;
  const { ordinal, namespace } = pods;
  const place = { name: pods.nameOf(ordinal), ordinal, host: pods.hostOf(ordinal), disk, waitedMs };
  try {
    const [record, wanted, own, spare] = await Promise.all([
      records.read(),
      wantedMembers(api, pods),
      findClaim(api, { namespace, name: place.name }),
      findClaim(api, { namespace, name: pods.nameOf(SPARE_ORDINAL) }),
    ]);
    const replicas = wanted.isTerminating ? undefined : wanted.replicas;
    const surveyed = await client.survey(replicas ?? ordinal + 1, about);
    const mayBootstrap = ordinal === 0 && record === undefined && disk.kind !== 'data';
    const peers = await Promise.all(
      surveyed.map(async (peer): Promise<PeerReport> =>
        mayBootstrap && peer.state.kind === 'unreachable'
          ? { ...peer, isUnused: await hasUnusedVolume(api, { namespace, name: peer.name }) }
          : peer,
      ),
    );
    // In a cluster of one member, the temporary member may hold the only copy of the data.
    const mayHaveData = spare !== undefined && spare.status?.phase !== 'Pending';
    if (mayHaveData && ordinal !== SPARE_ORDINAL) {
      const state = await client.stateOf(SPARE_ORDINAL, about);
      peers.push({ name: pods.nameOf(SPARE_ORDINAL), state });
    }
    const { bootstrapMembers, checksBackups, storageGeneration = 1 } = wanted;
    const claim = own && {
      uid: own.metadata.uid ?? '',
      isBlank: disk.kind === 'empty' && (await volume.isBlank()),
      isRetiring: isRetiring(own),
      isOutdated: storageGenerationOf(own) < storageGeneration,
    };
    const seen = { ...place, replicas, record, peers, bootstrapMembers, checksBackups, claim };
    const isFirst = disk.kind === 'data' && !peers.some(({ state }) => runsOn(state, disk));
    return {
      situation: { ...seen, progress: isFirst ? await progress.read() : undefined },
      wanted,
    };
  } catch (error) {
    // A restart must succeed while the control plane is down, so trust the volume. This is safe
    // because a cluster that was restored meanwhile has a different ID, and members of different
    // clusters reject each other.
    const isApiError = isKubernetesError(error);
    // Read the clock again, because the failed request may have been slow.
    const mayComeBack = world.clock.monotonicMs() - sinceMs < API_WAIT_MS;
    if (!isApiError || disk.kind !== 'data' || mayComeBack) throw error;
    logger.warn('API server is unreachable; starting based on the volume and peers', {
      error: String(error),
    });
    const known = (await volume.members(disk)).map((member) => pods.ordinalOf(member) ?? 0);
    const peers = await client.survey(Math.max(ordinal, ...known) + 1, about);
    const situation: Situation = { ...place, replicas: undefined, record: undefined, peers };
    return { situation, wanted: undefined };
  }
}
