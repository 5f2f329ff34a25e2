// Decides how a pod starts if its log lacks an entry that the cluster has recorded as committed.
// Usually the member only lags. But if older copies of all volumes were put back, the members would
// elect a leader, issue revisions again and revive deleted users, and no peer could tell.
import { newestGeneration, withRequest } from '../kubernetes/index.ts';
import type { DiskSurvey } from '../../store/integrity/index.ts';
import type { Data } from './disk.ts';
import type { GatherDeps } from './gather.ts';
import {
  refuse,
  wait,
  type Decision,
  type LogEnd,
  type Progress,
  type Situation,
} from './situation.ts';
import type { StatusReporter } from './status-reporter.ts';

/** A member that has the entry starts sooner than this, unless its pod is down. */
const STARTING_MS = 60_000;

export interface OlderData {
  readonly log: LogEnd;
  /** The number of voters according to this volume. */
  readonly ownVoters: number;
  readonly progress: Pick<Progress, 'index' | 'voters'>;
}

/** Undefined unless the log ends before the recorded entry. */
export function olderDataIn(survey: DiskSurvey, progress: Progress): OlderData | undefined {
  const { lastTerm: term, lastIndex, appliedIndex, members, memberId } = survey;
  const index = Math.max(lastIndex, appliedIndex);
  if (index >= progress.index) return undefined;
  const isLearner = members.some(({ id, isLearner }) => id === memberId && isLearner);
  const ownVoters = members.filter(({ isLearner }) => !isLearner).length;
  return { log: { term, index, isLearner }, ownVoters, progress };
}

/**
 * For a pod that has no running peer. Every quorum includes a member that has the entry, so waiting
 * for one costs no availability.
 */
export function decideOnOlderData(situation: Situation, older: OlderData): Decision {
  const { name, peers, record, replicas = 0, waitedMs } = situation;
  const { log, ownVoters, progress } = older;
  const others = peers.flatMap(({ name, state }) =>
    state.kind === 'holding' && state.older ? [{ name, ...state.older }] : [],
  );
  const empty = peers.filter(({ state }) => state.kind === 'empty');
  // It cannot form a quorum, and `binnacle restore` needs a running member.
  if (empty.length === peers.length && ownVoters > 1 && progress.voters > 1)
    return { kind: 'resume' };

  const voters = [{ name, ...log }, ...others].filter(({ isLearner }) => !isLearner);
  const isEveryVolumeKnown =
    others.length + empty.length === peers.length && replicas >= progress.voters;
  // A majority had the entry, so a majority without it proves that volumes went back.
  const isReverted = isEveryVolumeKnown && voters.length > progress.voters / 2;
  const [newest] = voters.toSorted(
    (a, b) => b.term - a.term || b.index - a.index || a.name.localeCompare(b.name),
  );
  if (isReverted && newest?.name === name && record?.order === null)
    return { kind: 'request-recovery' };

  const reason = `the log of ${name} ends at index ${log.index}, but the cluster has reached ${progress.index}; waiting for a member with newer data`;
  if (waitedMs < STARTING_MS) return wait('WaitingForNewerData', reason);
  return refuse(
    'OlderData',
    `${reason}. Start all ${progress.voters} members. If the newer data is permanently lost, run \`kubectl binnacle recover --force\``,
  );
}

/**
 * Changes nothing if a restore or recovery was requested after the situation was read.
 * @throws KubernetesError
 */
export async function requestRecovery(
  { records, world, reporter }: GatherDeps & { readonly reporter: StatusReporter },
  { name, record: seen }: Situation,
  { clusterId, generation: from }: Data,
): Promise<void> {
  await records.update((record) => {
    if (seen === undefined || newestGeneration(record) !== newestGeneration(seen)) return undefined;
    return withRequest(record, {
      kind: 'recover',
      survivor: name,
      from,
      force: true,
      at: new Date(world.clock.wallMs()).toISOString(),
      clusterId,
      generation: 1 + Math.max(newestGeneration(record), from),
    });
  });
  await reporter.warn(
    'VolumesReverted',
    `all volumes have older data than the cluster last had. Continuing from ${name} as after a restore: the newest users and passwords are kept, the revision is raised, and leases expire`,
  );
}
