// Prepares the cluster state ConfigMap, the volume and the membership for bootstrapping or joining.
// After a crash at any step, the next startup decision repairs the state.
import { randomBytes } from 'node:crypto';
import { EtcdError, formatId, present } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import { plannedCluster, type BootstrapPlan } from '../../store/member-data/index.ts';
import type { ServerConfig } from '../../store/server-flags/index.ts';
import { ownerOf } from './copied-data.ts';
import type { GatherDeps } from './gather.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';
import {
  type ClusterRecord,
  type DataMark,
  isUnrecorded,
  type RecordStore,
} from '../kubernetes/index.ts';
import type { Decision, PeerReport } from './situation.ts';

export interface JoinDeps extends GatherDeps {
  readonly config: ServerConfig;
}

/** How to start the member. */
export interface StartPlan {
  readonly config: ServerConfig;
  readonly bootstrapPlan: BootstrapPlan | undefined;
  /** Running peers. The volume's data may predate them. */
  readonly neighbours?: readonly ClusterMember[];
  /** The cluster state ConfigMap must record this data before clients are served. */
  readonly isUnrecorded: boolean;
}

type Joining = Extract<Decision, { kind: 'join' | 'replace' }>;

/**
 * Returns undefined if another pod created the ConfigMap first; the caller decides again.
 * @throws KubernetesError, or a disk error
 */
export async function prepareBootstrap(
  deps: JoinDeps,
  record: ClusterRecord | undefined,
): Promise<StartPlan | undefined> {
  const { volume, records, world, logger } = deps;
  const token = record?.token ?? randomBytes(16).toString('hex');
  const config: ServerConfig = { ...deps.config, initialClusterToken: token };
  const { clusterId, local, members } = plannedCluster(config, config.initialCluster);
  const generation = record?.generation ?? 1;
  // The ConfigMap is written before the first file and must have the same cluster ID. IDs derive
  // from the peer URL, whose scheme may have changed since an earlier attempt crashed.
  if (record === undefined) {
    const initial: ClusterRecord = {
      version: 1,
      state: 'founding',
      clusterId,
      token,
      founder: config.name,
      generation,
      foundedAt: new Date(world.clock.wallMs()).toISOString(),
      order: null,
      givenUp: [],
    };
    if (!(await records.create(initial))) return undefined;
  } else if (record.clusterId !== clusterId) {
    await records.update((newest) =>
      newest.state === 'founding' && newest.token === token ? { ...newest, clusterId } : undefined,
    );
  }
  const aside = await volume.setAside();
  if (aside !== undefined) logger.warn('renamed data left by an earlier start', { path: aside });
  await volume.setGeneration(generation);
  await volume.markOwner(clusterId, ownerOf(deps.pods));
  logger.info('bootstrapping a new cluster', {
    record: records.title,
    'cluster-id': formatId(clusterId),
  });
  const bootstrapPlan = { clusterId, localId: local.id, members, remotes: [] };
  return { config, bootstrapPlan, isUnrecorded: true };
}

/**
 * The last step before new data serves clients. From here on, an empty disk means data loss, and a
 * restore or recovery can no longer be canceled.
 */
export async function recordBootstrapped(records: RecordStore, data: DataMark): Promise<void> {
  const { clusterId, generation } = data;
  await records.update((record) =>
    isUnrecorded(record, data)
      ? { ...record, state: 'founded', clusterId, generation, order: null, hold: undefined }
      : undefined,
  );
}

/**
 * @throws EtcdError if the cluster rejects the change; KubernetesError; Error if no member responds
 */
export async function prepareJoin(
  deps: JoinDeps,
  decision: Joining,
  peers: readonly PeerReport[],
): Promise<StartPlan> {
  const { config, logger, volume, client } = deps;
  const through = contactOrdinal(deps.pods, decision, peers);
  const aside = await volume.setAside(decision);
  if (aside !== undefined)
    logger.warn('renamed the old data directory', { path: aside, reason: decision.reason });
  await volume.setGeneration(decision.generation);
  await volume.markOwner(decision.clusterId, ownerOf(deps.pods));
  for (const id of decision.former) await removeFormer(client, through, id);
  const [peerUrl = ''] = config.advertisePeerUrls;
  const { id, membership } = await client.addSelf(through, peerUrl);
  const { clusterId, members } = membership;
  logger.info(
    decision.kind === 'join' ? 'joining the cluster' : 'rejoining the cluster as a new member',
    {
      reason: decision.reason,
      through: deps.pods.nameOf(through),
      former: decision.former.map(formatId),
      'local-member-id': formatId(id),
    },
  );
  return {
    config: { ...config, initialClusterState: 'existing' },
    isUnrecorded: false,
    bootstrapPlan: {
      clusterId,
      localId: id,
      members,
      remotes: members.filter((member) => member.id !== id),
    },
  };
}

async function removeFormer(client: PeerClient, through: number, id: bigint): Promise<void> {
  try {
    await client.remove(through, id);
  } catch (error) {
    // Someone else already removed it.
    if (!(error instanceof EtcdError && error.code === 'MemberNotFound')) throw error;
  }
}

/**
 * Prefers the leader, then any member with a quorum-confirmed membership. The leader queues a
 * change until raft accepts it, whereas a forwarded change is dropped if another is in progress.
 */
function contactOrdinal(pods: Pods, { clusterId }: Joining, peers: readonly PeerReport[]): number {
  const responses = peers.flatMap(({ name, state }) =>
    state.kind === 'running' && state.response.clusterId === clusterId && state.response.isConfirmed
      ? [{ name, response: state.response }]
      : [],
  );
  const [first] = responses;
  if (first === undefined) throw new Error('no cluster member is reachable');
  const { response } = first;
  const leader = response.members.find(({ id }) => id === response.leader);
  const isResponding = responses.some(({ name }) => name === leader?.name);
  const through = isResponding && leader !== undefined ? leader.name : first.name;
  return present(pods.ordinalOf({ name: through, peerUrls: [] }), 'pods have ordinals');
}
