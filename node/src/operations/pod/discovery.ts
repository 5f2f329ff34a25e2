// Observes, decides and acts in a loop until the member can start (see decide.ts).
import { codeOf, formatId, isEtcdError, messageOf, pause } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import {
  isUnrecorded,
  KubernetesError,
  newestGeneration,
  isSameData,
  type ClusterRecord,
} from '../kubernetes/index.ts';
import { dataPaths } from '../../store/server-flags/index.ts';
import { divergenceIn, surveyDisk, type DiskSurvey } from '../../store/integrity/index.ts';
import { forceNewClusterOffline } from '../../store/server/index.ts';
import type { Certificates } from '../../store/tls/index.ts';
import { stageAdoption } from './adoption.ts';
import type { StatusReporter } from './status-reporter.ts';
import { BootstrapWaker, requestBootstrap } from './request-bootstrap.ts';
import { CHECKING_BACKUPS, requestBackupCheck } from './backup-check.ts';
import { copiedData, originOf } from './copied-data.ts';
import { decide } from './decide.ts';
import type { DiskState, Data } from './disk.ts';
import { prepareBootstrap, prepareJoin, type StartPlan, type JoinDeps } from './join.ts';
import { foreignVolume } from './foreign-volume.ts';
import { gather } from './gather.ts';
import { checkOwnCertificates, ownCertificates } from './own-certificates.ts';
import {
  decideOnOlderData,
  olderDataIn,
  requestRecovery,
  type OlderData,
} from './reverted-data.ts';
import {
  refuse,
  type ClaimState,
  type Decision,
  type LogEnd,
  type Situation,
} from './situation.ts';
import { createStandby, withStandby } from './decide-standby.ts';
import { describeVolume } from './volume-survey.ts';

const RETRY_MS = 400;

export type DiscoveryDeps = JoinDeps & {
  readonly reporter: StatusReporter;
  readonly certificates: Certificates;
  /** Whether standby.from is set. */
  readonly hasSource?: boolean;
};

export class Discovery {
  /** What startup is waiting for. */
  problem = 'the member is starting';
  disk: DiskState | undefined;
  /** Undefined unless the last attempt read the claim and left the volume untouched. */
  claim: ClaimState | undefined;
  /** The last attempt found a certificate that the pod cannot join with. */
  awaitsCertificate = false;
  /** Set while the pod waits for a member with newer data. */
  older: LogEnd | undefined;
  private surveyed: Promise<DiskSurvey> | undefined;
  /** The members recorded in the volume's data, read once. */
  private members: Promise<ClusterMember[]> | undefined;
  /** When discovery started or the latest restore or recovery request was first seen. */
  private sinceMs: number;
  /** The newest generation seen in the cluster state ConfigMap. */
  private generation: number | undefined;
  private readonly deps: DiscoveryDeps;
  private readonly bootstrap: BootstrapWaker;

  constructor(deps: DiscoveryDeps) {
    this.deps = deps;
    this.bootstrap = new BootstrapWaker(deps);
    this.sinceMs = deps.world.clock.monotonicMs();
  }

  /** Returns undefined if `stopped` is aborted first. */
  async run(stopped: AbortSignal): Promise<StartPlan | 'follow' | undefined> {
    while (!stopped.aborted) {
      const entry = await this.attempt(stopped);
      if (entry !== undefined) return entry;
      await pause(this.deps.world.clock, RETRY_MS);
    }
    return undefined;
  }

  /** Describes the volume's data, or returns undefined if there is none. */
  survey(): Promise<object> | undefined {
    const { disk } = this;
    if (disk?.kind !== 'data') return undefined;
    return this.originOf(disk).then(async (copiedFrom) => ({
      ...describeVolume(await this.surveyDisk(), disk),
      copiedFrom,
    }));
  }

  /** Cached, because nothing writes to the volume during discovery. */
  private surveyDisk(): Promise<DiskSurvey> {
    this.surveyed ??= surveyDisk(this.deps, this.deps.config.dataDir);
    this.surveyed.catch(() => (this.surveyed = undefined));
    return this.surveyed;
  }

  private async attempt(stopped: AbortSignal): Promise<StartPlan | 'follow' | undefined> {
    const { volume, reporter } = this.deps;
    try {
      const disk = await volume.inspect();
      this.disk = disk;
      const gathered = await gather(this.deps, disk, this.sinceMs);
      if (this.isNewRequest(gathered.situation.record)) return undefined;
      reporter.setSubject(gathered.wanted?.reference);
      return stopped.aborted ? undefined : await this.act(gathered.situation, disk);
    } catch (error) {
      const reason = reasonOf(error);
      this.problem = reason;
      reporter.waiting(error instanceof KubernetesError ? 'ApiServer' : 'Retrying', reason);
      return undefined;
    }
  }

  /** A new request restarts the wait, so that other members get the full period to cancel it. */
  private isNewRequest(record: ClusterRecord | undefined): boolean {
    if (record === undefined) return false;
    const newest = newestGeneration(record);
    const isNewRequest = this.generation !== undefined && newest > this.generation;
    this.generation = newest;
    if (isNewRequest) this.sinceMs = this.deps.world.clock.monotonicMs();
    return isNewRequest;
  }

  private async act(
    situation: Situation,
    disk: DiskState,
  ): Promise<StartPlan | 'follow' | undefined> {
    const { reporter, config, logger } = this.deps;
    const byData = await this.withProgress(situation, await this.decideOn(situation));
    const decision = await this.withCertificates(situation, byData);
    this.claim = ['wait', 'refuse'].includes(decision.kind) ? situation.claim : undefined;
    switch (decision.kind) {
      case 'wait':
        this.problem = decision.reason;
        reporter.waiting(decision.code, decision.reason);
        if (decision.code === 'WaitingForRestore') await this.bootstrap.wake();
        if (decision.code === CHECKING_BACKUPS) await this.bootstrap.wake('checksBackups');
        return undefined;
      case 'refuse':
        this.problem = decision.reason;
        reporter.blocked(decision.code, decision.reason);
        return undefined;
      case 'bootstrap':
        await requestBootstrap(this.deps, situation);
        return undefined; // the next attempt starts the placeholder
      case 'check-backups':
        await requestBackupCheck(this.deps, situation.name);
        return undefined;
      case 'request-recovery':
        if (disk.kind === 'data') await requestRecovery(this.deps, situation, disk);
        return undefined;
      case 'create-standby':
        await createStandby(this.deps, situation.name);
        return undefined;
      case 'follow':
        return 'follow';
      case 'create':
        return prepareBootstrap(this.deps, situation.record);
      case 'join':
      case 'replace':
        return prepareJoin(this.deps, decision, situation.peers);
      case 'restore':
        await this.deps.volume.commitRestore(decision.restored);
        this.surveyed = undefined;
        this.members = undefined;
        return undefined; // the next attempt finds the restored data
      case 'recover':
        return disk.kind === 'data' ? this.recover(disk, decision.generation) : undefined;
      case 'resume':
        logger.info('resuming from existing data on the volume', {
          'member-id': disk.kind === 'data' ? formatId(disk.memberId) : '',
        });
        return {
          config,
          bootstrapPlan: undefined,
          neighbours: runningPeers(situation),
          isUnrecorded: await this.isToBeRecorded(situation),
        };
    }
  }

  /**
   * Checks volume ownership last, because that opens the database. A recovery survivor must not be
   * blocked by its former name.
   */
  private async decideOn(situation: Situation): Promise<Decision> {
    const { volume, hasSource = false } = this.deps;
    const standby = { hasCopy: await volume.hasCopy(), hasSource };
    const decision = withStandby(decide(situation), situation, standby);
    const { disk, record } = situation;
    if (decision.kind !== 'resume' || disk.kind !== 'data') return decision;
    const origin = await this.originOf(disk);
    if (origin !== undefined) return { kind: 'refuse', ...copiedData(this.deps.pods, origin) };
    const diverged = await divergenceIn(this.deps.world.disk, dataPaths(this.deps.config));
    if (diverged !== undefined)
      return { kind: 'refuse', code: 'DataDiverged', reason: diverged.message };
    if (record !== undefined && isUnrecorded(record, disk)) return decision;
    const foreign = foreignVolume(this.deps.pods, disk.memberId, await this.membersOf(disk));
    return foreign === undefined ? decision : { kind: 'refuse', ...foreign };
  }

  private async withProgress(situation: Situation, decision: Decision): Promise<Decision> {
    const older = decision.kind === 'resume' ? await this.olderData(situation) : undefined;
    const next = older ? decideOnOlderData(situation, older) : decision;
    this.older = next.kind === 'resume' ? undefined : older?.log;
    return next;
  }

  private async olderData(situation: Situation): Promise<OlderData | undefined> {
    const { disk, progress } = situation;
    if (disk.kind !== 'data' || !progress || !isSameData(progress, disk)) return undefined;
    // Damaged data may be the current copy. The member reports the damage, and repairs it.
    const survey = await this.surveyDisk().catch(() => undefined);
    return survey && olderDataIn(survey, progress);
  }

  private async withCertificates(situation: Situation, decision: Decision): Promise<Decision> {
    const { config, certificates, pods, world, reporter } = this.deps;
    const own = ownCertificates(config, certificates);
    const verdict =
      own && (await checkOwnCertificates(own, pods, situation, decision, world.clock.wallMs()));
    this.awaitsCertificate = verdict?.isBlocking === true;
    if (verdict === undefined) return decision;
    if (verdict.isBlocking) return refuse('InvalidCertificate', verdict.reason);
    await reporter.warn('InvalidCertificate', verdict.reason);
    return decision;
  }

  private membersOf(disk: Data): Promise<ClusterMember[]> {
    return (this.members ??= this.deps.volume.members(disk));
  }

  /** Returns undefined unless the data was copied from another cluster. */
  private async originOf(disk: Data): Promise<string | undefined> {
    const { pods, volume } = this.deps;
    const [members, owner] = await Promise.all([
      this.membersOf(disk),
      volume.owner(disk.clusterId),
    ]);
    return originOf(pods, { memberId: disk.memberId, members, owner });
  }

  /** Falls back to the marker on the volume if the ConfigMap is unavailable. */
  private async isToBeRecorded({ disk, record }: Situation): Promise<boolean> {
    if (disk.kind !== 'data') return false;
    if (record !== undefined) return isUnrecorded(record, disk);
    return !(await this.deps.volume.isRecorded(disk));
  }

  /**
   * Safe to repeat after a crash, because the generation is written last. The member is marked as
   * having left first: if the request is canceled meanwhile, the data no longer belongs to a
   * cluster member.
   */
  private async recover(disk: Data, generation: number): Promise<StartPlan | undefined> {
    const { config, world, logger, volume, progress } = this.deps;
    const known = await progress.knownAfter(disk);
    if ((await this.originOf(disk)) !== undefined) {
      await stageAdoption(this.deps, generation, known);
      return undefined; // the next attempt restores the staged data
    }
    logger.warn('continuing as the only member, as requested by binnacle recover', { generation });
    await volume.markLeft(disk.memberId);
    await forceNewClusterOffline({ world, logger }, config, known);
    await volume.setGeneration(generation);
    return { config, bootstrapPlan: undefined, isUnrecorded: true };
  }
}

/**
 * The membership reported by running peers that have the same cluster ID and generation as this
 * volume.
 */
function runningPeers({ disk, peers }: Situation): ClusterMember[] {
  if (disk.kind !== 'data') return [];
  return peers.flatMap(({ state }) =>
    state.kind === 'running' && isSameData(state.response, disk) ? state.response.members : [],
  );
}

function reasonOf(error: unknown): string {
  // Only one member is a learner at a time.
  if (isEtcdError(error, 'TooManyLearners')) return 'waiting for its turn to join';
  if (codeOf(error) !== 'EACCES') return messageOf(error);
  const advice = 'fsGroup does not apply to hostPath and NFS volumes, so run chown -R';
  return `${messageOf(error)}; ${advice} ${process.getuid?.()} on the volume, or set podSpec.securityContext.runAsUser to its owner`;
}
