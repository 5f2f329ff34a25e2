// Keeps the record (kubernetes/cluster-record.ts) and the members' data together, while a member runs: the record is written again when it was
// deleted, brought up to date when a restore died before it did so, and followed or taken back when it is newer than the data.
import { formatId } from '../base/index.ts';
import type { Logger } from '../base/index.ts';
import type { Member } from '../server/index.ts';
import type { Volume } from './disk.ts';
import { stepToFollow } from './following.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';
import {
  type ClusterRecord,
  type DataMark,
  isGivenUp,
  isSameData,
  isUnrecorded,
  type Order,
  type RecordStore,
  withoutOrder,
} from '../kubernetes/index.ts';

/** More than a restore takes from the record to the last commit. */
const FOLLOW_LIMIT_MS = 120_000;

export interface RecordKeeperParts {
  readonly member: Pick<Member, 'membership' | 'world'>;
  readonly pods: Pick<Pods, 'nameOf' | 'ordinal' | 'ordinalOf'>;
  readonly client: Pick<PeerClient, 'survey'>;
  readonly records: RecordStore;
  readonly volume: Pick<Volume, 'staged' | 'dropStaged'>;
  readonly logger: Logger;
  /** Of this member's data. */
  readonly generation: number;
  /** Another life of the member has to begin. */
  readonly onOver: (reason: string) => void;
  readonly warn: (code: string, reason: string) => Promise<void>;
}

export class RecordKeeper {
  private readonly parts: RecordKeeperParts;
  /** An order that no member has followed yet, and since when it is known. */
  private order: { readonly generation: number; readonly sinceMs: number } | undefined;
  /** As it was read last. */
  private known: ClusterRecord | undefined;

  constructor(parts: RecordKeeperParts) {
    this.parts = parts;
  }

  /** For a member without a leader: there may be a restore or a recovery, for which it has to start anew. */
  async follow(): Promise<void> {
    const { records, generation, onOver } = this.parts;
    const record = await records.read();
    if (record === undefined) return;
    const isOver =
      isGivenUp(record, this.data) ||
      record.generation > generation ||
      (await this.hasToFollow(record));
    if (isOver)
      onOver(`the cluster is not to go on from this member's data, of generation ${generation}`);
  }

  /** For every member: a restore that came to nothing leaves a whole copy of a database on the volume. */
  async dropForgotten(): Promise<void> {
    const { volume, records, logger } = this.parts;
    const staged = await volume.staged();
    const record = staged && (await records.read());
    if (staged === undefined || record === undefined) return;
    const isPast = staged.generation <= record.generation && !isSameData(staged, record);
    if (!isPast && !isGivenUp(record, staged)) return;
    await volume.dropStaged();
    logger.info('removed what a restore that came to nothing had staged', {
      generation: staged.generation,
    });
  }

  /** For the leader, when a quorum has just confirmed it. */
  async keep(): Promise<void> {
    const { records, logger, generation, onOver, warn } = this.parts;
    const { clusterId } = this.data;
    const record = await records.read();
    this.known = record ?? this.known;
    if (record === undefined) {
      await this.write();
    } else if (isGivenUp(record, this.data)) {
      onOver(`generation ${generation} was taken back: the cluster went on without it`);
    } else if (record.generation > generation) {
      onOver(`the cluster has gone over to generation ${record.generation}`);
    } else if (isUnrecorded(record, this.data)) {
      return; // which is done before a client is served (life.ts)
    } else if (record.generation < generation) {
      await records.update((newest) =>
        newest.generation < generation
          ? { ...withoutOrder(newest), generation, clusterId }
          : undefined,
      );
      logger.info('brought the record of the cluster up to date', {
        record: records.title,
        generation,
      });
    } else if (record.clusterId !== clusterId) {
      await warn(
        'ForeignRecord',
        `${records.title} names cluster ${formatId(record.clusterId)}, but the members that run are cluster ${formatId(clusterId)}. Members with empty volumes can't join until it is put right`,
      );
    } else if (record.order !== null) {
      await this.settle(record.order);
    }
  }

  private get data(): DataMark {
    const { member, generation } = this.parts;
    return { clusterId: member.membership.clusterId, generation };
  }

  private async write(): Promise<void> {
    const { member, pods, records, logger } = this.parts;
    // An operator has deleted it. A volume with data that was given up would count as newer, should it come back.
    const givenUp = this.known === undefined ? [] : withoutOrder(this.known).givenUp;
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
    logger.info('wrote the record of the cluster', { record: records.title });
  }

  private async hasToFollow(record: ClusterRecord): Promise<boolean> {
    if (record.order === null) return false;
    const { member, pods, client, volume } = this.parts;
    const ordinals = member.membership.list().map((one) => pods.ordinalOf(one) ?? 0);
    const others = await client.survey(Math.max(...ordinals) + 1, undefined);
    const data = { ...this.data, staged: await volume.staged() };
    return stepToFollow(pods.nameOf(pods.ordinal), data, record, others) !== undefined;
  }

  /** An order must not stay while the cluster lives on: the next pod that starts alone would follow it, much later. */
  private async settle(order: Order): Promise<void> {
    const nowMs = this.parts.member.world.clock.monotonicMs();
    if (this.order?.generation !== order.generation)
      this.order = { generation: order.generation, sinceMs: nowMs };
    // It was for a quorum that is lost, and here is one.
    const isDisproved = order.kind === 'recover' && order.force !== true;
    if (isDisproved || nowMs - this.order.sinceMs >= FOLLOW_LIMIT_MS) await this.takeBack(order);
  }

  private async takeBack(order: Order): Promise<void> {
    const { records, warn } = this.parts;
    let isTakenBack = false;
    await records.update((newest) => {
      // A member that follows it writes that down before it serves a client: one of the two comes first.
      isTakenBack = isSameData(newest.order, order);
      return isTakenBack ? withoutOrder(newest) : undefined;
    });
    if (!isTakenBack) return;
    const what = order.kind === 'recover' ? 'recovery' : 'restore';
    await warn(
      'OrderWithdrawn',
      `${records.title} ordered a ${what} (generation ${order.generation}) that no quorum has followed, while the cluster has one: the order was taken back, and the cluster goes on with its data. If the ${what} is still wanted, begin it again`,
    );
  }
}
