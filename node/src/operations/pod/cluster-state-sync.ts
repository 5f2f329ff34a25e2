// Keeps the cluster state ConfigMap consistent with the data of a running member. Recreates it if
// it was deleted, updates it after an interrupted restore, and applies or cancels pending restore
// and recovery requests.
import { formatId } from '../../foundation/base/index.ts';
import type { Logger } from '../../foundation/base/index.ts';
import type { Member } from '../../store/server/index.ts';
import type { Volume } from './disk.ts';
import { withoutPlaceholder } from './overlooked-data.ts';
import { requestedStep } from './restore-request.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';
import {
  type ClusterRecord,
  type DataMark,
  awaitsRestore,
  isAbandoned,
  isOverlooked,
  isSameData,
  isUnrecorded,
  type RestoreRequest,
  type RecordStore,
  withoutRequest,
  type EventReason,
} from '../kubernetes/index.ts';

/** Longer than a restore takes from writing its request to its last commit. */
const REQUEST_TIMEOUT_MS = 120_000;

export interface ClusterStateSyncDeps {
  readonly member: Pick<Member, 'membership' | 'world' | 'installation'>;
  readonly pods: Pick<Pods, 'nameOf' | 'ordinal' | 'ordinalOf'>;
  readonly client: Pick<PeerClient, 'survey'>;
  readonly records: RecordStore;
  readonly volume: Pick<Volume, 'staged' | 'dropStaged'>;
  readonly logger: Logger;
  /** The generation of this member's data. */
  readonly generation: number;
  /** Called when the member must restart. */
  readonly onRestart: (reason: string) => void;
  readonly warn: (code: EventReason, reason: string) => Promise<void>;
}

export class ClusterStateSync {
  private readonly deps: ClusterStateSyncDeps;
  /** A request that no member has applied yet, and when it was first seen. */
  private order: { readonly generation: number; readonly sinceMs: number } | undefined;
  /** The last state that was read. */
  private known: ClusterRecord | undefined;

  constructor(deps: ClusterStateSyncDeps) {
    this.deps = deps;
  }

  /** Runs on a member without a leader, which may have to restart for a restore or recovery. */
  async checkForRequest(): Promise<void> {
    const { records, generation, onRestart } = this.deps;
    const record = await records.read();
    if (record === undefined) return;
    const isOver =
      isAbandoned(record, this.data) ||
      record.generation > generation ||
      (await this.mustApplyRequest(record));
    if (isOver)
      onRestart(
        `this member's data (generation ${generation}) is being replaced by a restore or recovery`,
      );
  }

  /**
   * Runs on every member, because an abandoned restore leaves a full copy of the database on the
   * volume.
   */
  async dropAbandonedRestore(): Promise<void> {
    const { volume, records, logger } = this.deps;
    const staged = await volume.staged();
    const record = staged && (await records.read());
    if (staged === undefined || record === undefined) return;
    const isPast = staged.generation <= record.generation && !isSameData(staged, record);
    if (!isPast && !isAbandoned(record, staged)) return;
    await volume.dropStaged();
    logger.info('removed the staged data of an abandoned restore', {
      generation: staged.generation,
    });
  }

  /** Runs on the leader, right after a quorum has confirmed its leadership. */
  async sync(): Promise<void> {
    const { records, logger, generation, onRestart, warn } = this.deps;
    const { clusterId } = this.data;
    const record = await records.read();
    this.known = record ?? this.known;
    // A ConfigMap that was recreated is that of a new installation.
    if (record !== undefined && isSameData(record, this.data))
      this.deps.member.installation = records.installation;
    if (record === undefined) {
      await this.write();
    } else if (isAbandoned(record, this.data)) {
      onRestart(`generation ${generation} was canceled; the cluster continued without it`);
    } else if (isOverlooked(record, this.data) && awaitsRestore(record)) {
      await this.cancelAutomaticRestore();
    } else if (record.generation > generation) {
      onRestart(`the cluster has moved to generation ${record.generation}`);
    } else if (isUnrecorded(record, this.data)) {
      return; // recorded before clients are served (member-instance.ts)
    } else if (record.generation < generation) {
      await records.update((newest) =>
        newest.generation < generation
          ? { ...withoutRequest(newest), generation, clusterId }
          : undefined,
      );
      logger.info('updated the cluster state ConfigMap', {
        record: records.title,
        generation,
      });
    } else if (record.clusterId !== clusterId) {
      await warn(
        'ForeignRecord',
        `${records.title} names cluster ${formatId(record.clusterId)}, but the running members belong to cluster ${formatId(clusterId)}. Members with empty volumes cannot join until this is fixed. Delete the ConfigMap and the leader will recreate it`,
      );
    } else if (record.order !== null) {
      await this.cancelIfStale(record.order);
    }
  }

  private async cancelAutomaticRestore(): Promise<void> {
    let canceled: ClusterRecord | undefined;
    await this.deps.records.update((newest) => (canceled = withoutPlaceholder(newest, this.data)));
    if (canceled !== undefined)
      await this.deps.warn(
        'OrderWithdrawn',
        'the restore of bootstrap.from was canceled, because the cluster still has its data and quorum',
      );
  }

  private get data(): DataMark {
    const { member, generation } = this.deps;
    return { clusterId: member.membership.clusterId, generation };
  }

  private async write(): Promise<void> {
    const { member, pods, records, logger } = this.deps;
    // An operator deleted the ConfigMap. Keep the list of abandoned data, or a returning volume
    // with such data would look newer.
    const givenUp = this.known === undefined ? [] : withoutRequest(this.known).givenUp;
    await records.create({
      version: 1,
      state: 'founded',
      ...this.data,
      token: '',
      founder: pods.nameOf(0),
      foundedAt: new Date(member.world.clock.wallMs()).toISOString(),
      order: null,
      givenUp: givenUp.filter((one) => !isSameData(one, this.data)),
    });
    logger.info('created the cluster state ConfigMap', { record: records.title });
  }

  private async mustApplyRequest(record: ClusterRecord): Promise<boolean> {
    if (record.order === null) return false;
    const { member, pods, client, volume } = this.deps;
    const ordinals = member.membership.list().map((one) => pods.ordinalOf(one) ?? 0);
    const others = await client.survey(Math.max(...ordinals) + 1, undefined);
    const data = { ...this.data, staged: await volume.staged() };
    return requestedStep(pods.nameOf(pods.ordinal), data, record, others) !== undefined;
  }

  /**
   * A request must not linger in a healthy cluster, or a pod that starts alone much later would
   * apply it.
   */
  private async cancelIfStale(order: RestoreRequest): Promise<void> {
    const nowMs = this.deps.member.world.clock.monotonicMs();
    if (this.order?.generation !== order.generation)
      this.order = { generation: order.generation, sinceMs: nowMs };
    // The request assumed that quorum was lost, but there is one.
    const isDisproved = order.kind === 'recover' && order.force !== true;
    if (isDisproved || nowMs - this.order.sinceMs >= REQUEST_TIMEOUT_MS) await this.cancel(order);
  }

  private async cancel(order: RestoreRequest): Promise<void> {
    const { records, warn } = this.deps;
    let isCanceled = false;
    await records.update((newest) => {
      // A member that applies the request updates the ConfigMap before serving clients, so only one
      // of the two updates wins.
      isCanceled = isSameData(newest.order, order);
      return isCanceled ? withoutRequest(newest) : undefined;
    });
    if (!isCanceled) return;
    const what = order.kind === 'recover' ? 'recovery' : 'restore';
    await warn(
      'OrderWithdrawn',
      `the ${what} request in ${records.title} (generation ${order.generation}) was canceled, because the cluster has quorum and no quorum applied the request. The cluster keeps its current data. If you still need the ${what}, start it again`,
    );
  }
}
