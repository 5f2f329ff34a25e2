// Automatic defragmentation and NOSPACE recovery (compact within the retention, defragment, disarm
// the alarm). The leader handles one member at a time, itself last.
import type { Registry } from 'prom-client';
import {
  EtcdError,
  formatId,
  sizeText,
  type MemberId,
  type Timer,
} from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import {
  AlarmAction,
  AlarmRequest,
  AlarmType,
  CompactionRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Member } from '../member/member.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import { beginDefragmentation, spaceOf } from './endpoints.ts';
import { spaceCounters, type SpaceCounters } from './metrics.ts';
import { planSpace, type SpaceStep, type SpaceView } from './plan.ts';

export type SpaceEvent =
  'HistoryCompacted' | 'Defragmenting' | 'DatabaseFull' | 'SpaceRecovered' | 'SpaceRecoveryBlocked';

const INTERVAL_MS = 10_000;
/** The interval during a NOSPACE alarm. */
const FULL_INTERVAL_MS = 2_000;
/** Minimum time between defragmentations of a member, normally and during a NOSPACE alarm. */
const REPEAT_MS = 3_600_000;
const REPEAT_FULL_MS = 300_000;
/** How often a problem that persists is logged. */
const WARNING_INTERVAL_MS = 60_000;

export interface SpaceManagerDeps {
  readonly member: Member;
  readonly calls: Pick<PeerCalls, 'space' | 'defragment'>;
  readonly registry: Registry;
  /** Receives actions and problems, which are also logged. */
  readonly report: ((reason: SpaceEvent, message: string) => void) | undefined;
}

export class SpaceManager {
  private readonly deps: SpaceManagerDeps;
  private readonly counters: SpaceCounters;
  private timer: Timer | undefined;
  private stopped = false;
  /** When each member was last asked to defragment, and the compaction revision at that time. */
  private readonly tried = new Map<MemberId, { atMs: number; compactRevision: number }>();
  private compactedTo = 0;
  private inUseBytes = 0;
  /** Names of the members that did not respond at the last check. */
  private unreachable: readonly string[] = [];
  private warned = { message: '', atMs: 0 };

  constructor(deps: SpaceManagerDeps) {
    this.deps = deps;
    this.counters = spaceCounters(deps.registry);
  }

  start(): void {
    const { member } = this.deps;
    const isFull = member.stored().alarms.has(AlarmType.NOSPACE);
    this.timer = member.world.clock.after(isFull ? FULL_INTERVAL_MS : INTERVAL_MS, () => {
      this.check()
        .catch((error: unknown) => {
          if (!this.stopped)
            member.logger.warn('automatic defragmentation failed', { error: String(error) });
        })
        .finally(() => {
          if (!this.stopped) this.start();
        });
    });
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  private async check(): Promise<void> {
    const { member } = this.deps;
    if (!member.isLeader || !(await member.confirmLeadership())) return;
    const step = planSpace(await this.view());
    if (!this.stopped) await this.act(step);
  }

  private async view(): Promise<SpaceView> {
    const { member } = this.deps;
    const { alarms, quota } = member.stored();
    const isFull = alarms.has(AlarmType.NOSPACE);
    const others = member.membership.list().filter(({ id }) => id !== member.localId);
    const responses = await Promise.all(others.map((other) => this.spaceOfPeer(other)));
    this.unreachable = others
      .filter((_, i) => responses[i] === undefined)
      .map(({ id }) => this.nameOf(id));
    const all = [...responses, { ...spaceOf(member), id: member.localId }];
    const inUseBytes = all.reduce((sum, one) => sum + (one?.inUseBytes ?? 0), 0);
    const isSettling = inUseBytes !== this.inUseBytes;
    this.inUseBytes = inUseBytes;
    return {
      members: all.map((one) => one && { ...one, isTried: this.isTried(one.id, isFull) }),
      quotaBytes: quota.limitBytes,
      maxRequestBytes: member.config.maxRequestBytes,
      isFull,
      compactTo: this.compactTo(),
      isSettling,
    };
  }

  /**
   * Undefined if the member is down or impaired, runs etcd, or does not defragment automatically.
   */
  private async spaceOfPeer(peer: ClusterMember) {
    const { member, calls } = this.deps;
    if (!member.progress.isSound(peer.id)) return undefined;
    const space = await calls.space(peer).catch(() => undefined);
    return space && { ...space, id: peer.id };
  }

  private isTried(id: MemberId, isFull: boolean): boolean {
    const { world, store } = this.deps.member;
    const tried = this.tried.get(id);
    if (tried === undefined) return false;
    const agoMs = world.clock.monotonicMs() - tried.atMs;
    if (!isFull) return agoMs < REPEAT_MS;
    // A compaction since then has freed more space, so the member may defragment again immediately.
    return agoMs < REPEAT_FULL_MS && tried.compactRevision === store.compactRevision;
  }

  /**
   * Without a retention, all history is kept. With time-based retention, only the periodic
   * compactor knows what may be removed.
   */
  private compactTo(): number | undefined {
    const { config, store } = this.deps.member;
    const { autoCompactionMode, autoCompactionRetention: retention } = config;
    if (retention === 0 || autoCompactionMode === 'periodic') return undefined;
    const revision = store.revision - retention;
    return revision > Math.max(this.compactedTo, store.compactRevision) ? revision : undefined;
  }

  private async act(step: SpaceStep): Promise<void> {
    switch (step.kind) {
      case 'nothing':
        return;
      case 'compact':
        await this.compact(step.revision);
        return this.info(
          'HistoryCompacted',
          `the database is full; compacted history up to revision ${step.revision}`,
        );
      case 'defragment':
        return this.defragment(step.id);
      case 'disarm':
        await this.disarm();
        this.counters.recoveries.inc();
        return this.info(
          'SpaceRecovered',
          'the database has free space again; the NOSPACE alarm is disarmed and writes are accepted',
        );
      case 'blocked':
        return this.warn(
          'SpaceRecoveryBlocked',
          `the database is full (NOSPACE) and writes are rejected. Automatic recovery is waiting for ${this.unreachable.join(', ')}, which must be running Binnacle with --auto-defragment, with a working disk and working peer links. Bring the missing members back, or compact, defragment and disarm the alarm manually`,
        );
      case 'give-up':
        return this.giveUp(step.id);
    }
  }

  private async compact(revision: number): Promise<void> {
    const { member } = this.deps;
    const { error } = await member.propose({ compaction: CompactionRequest.create({ revision }) });
    if (error !== undefined && !(error instanceof EtcdError && error.code === 'Compacted'))
      throw error;
    this.compactedTo = revision;
    // On a slow disk, sizes that have not started to shrink would look stable.
    await member.store.compactionEnd;
  }

  private async defragment(id: MemberId): Promise<void> {
    const { member, calls } = this.deps;
    const target = member.membership.get(id);
    if (target === undefined) return;
    const { compactRevision } = member.store;
    this.tried.set(id, { atMs: member.world.clock.monotonicMs(), compactRevision });
    if (id === member.localId) beginDefragmentation(member);
    else await calls.defragment(target);
    this.counters.defragmentations.inc();
    this.info('Defragmenting', `defragmenting ${this.nameOf(id)} to reclaim free space`);
  }

  private async disarm(): Promise<void> {
    const { member } = this.deps;
    for (const { memberId, alarm } of member.stored().alarms.list(AlarmType.NOSPACE)) {
      const request = AlarmRequest.create({ action: AlarmAction.DEACTIVATE, memberId, alarm });
      const { error } = await member.propose({ alarm: request });
      if (error !== undefined) throw error;
    }
  }

  private giveUp(id: MemberId): void {
    const { member } = this.deps;
    const quota = sizeText(member.stored().quota.limitBytes);
    const [limit, compaction] =
      member.config.kubernetes === undefined
        ? ['--quota-backend-bytes', '--auto-compaction-retention']
        : ['storage.quota', 'autoCompaction'];
    const history =
      member.config.autoCompactionRetention === 0
        ? `To discard the history of all keys instead, run \`binnacle ctl compaction ${member.store.revision}\`, or set ${compaction}`
        : `History retained by ${compaction} is removed only when its retention expires`;
    this.warn(
      'DatabaseFull',
      `the database of ${this.nameOf(id)} cannot be shrunk to fit the quota of ${quota}, so writes are rejected. Delete keys or increase ${limit}. ${history}`,
    );
  }

  private nameOf(id: MemberId): string {
    return this.deps.member.membership.get(id)?.name || formatId(id);
  }

  private info(code: SpaceEvent, message: string): void {
    this.deps.member.logger.info(message, { code });
    this.deps.report?.(code, message);
  }

  private warn(code: SpaceEvent, message: string): void {
    const { logger, world } = this.deps.member;
    const atMs = world.clock.monotonicMs();
    if (message === this.warned.message && atMs - this.warned.atMs < WARNING_INTERVAL_MS) return;
    this.warned = { message, atMs };
    logger.warn(message, { code });
    this.deps.report?.(code, message);
  }
}
