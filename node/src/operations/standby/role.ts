// The changes of a cluster's role, as pure functions of its recorded state. See
// docs/design/standby.md.
import {
  NEW_PRIMARY,
  type CopyPosition,
  type Promotion,
  type StandbyState,
} from '../standby-state/index.ts';
import { REVISION_BUMP, formatId } from '../../foundation/base/index.ts';
import { compareTimelines } from '../backup/archive/history.ts';
import { plannedCluster } from '../../store/member-data/index.ts';
import type { KnownSuccessor } from './successor.ts';

/** How long members with the same source may take to reach the same entry. */
const LEVELING_MS = 1_500;
/** How long the others are awaited: by a majority that has everything, and by any other group. */
const SHORT_GRACE_MS = 3_000;
const LONG_GRACE_MS = 15_000;
/** The setting stays in the configuration, so it must be unset before it applies again. */
const FORCED = 'forced';
const MAX_USED_REQUESTS = 100;

export type Request = Promotion['kind'];

export interface StandbySettings {
  readonly promote: 'none' | Request;
  /** '' if it is not set. */
  readonly discardSuccessor: string;
  /** Identifies the deployment that asks for a forced promotion, if the installer can. */
  readonly requestId?: string | undefined;
  /** The configured members, and their peer URLs. */
  readonly members: Readonly<Record<string, string>>;
}

/** A request that names a successor is a new one, after the same request without it was refused. */
const requestsOf = ({ promote, discardSuccessor, requestId }: StandbySettings): string[] =>
  promote === 'forced' ? [`${FORCED} ${discardSuccessor}`.trim(), requestId ?? []].flat() : [];

export const isForcedDue = ({ usedRequests }: StandbyState, settings: StandbySettings): boolean =>
  settings.promote === 'forced' && !requestsOf(settings).some((one) => usedRequests.includes(one));

/** Records the current request as used, or that there is none. Undefined if that is recorded. */
export function withRequestUsed(state: StandbyState, settings: StandbySettings) {
  const plain = { ...settings, discardSuccessor: '' };
  const requests = new Set([...requestsOf(plain), ...requestsOf(settings)]);
  const kept = state.usedRequests.filter((one) => !one.startsWith(FORCED) && !requests.has(one));
  const usedRequests = [...kept, ...requests].slice(-MAX_USED_REQUESTS);
  return usedRequests.join() === state.usedRequests.join() ? undefined : { ...state, usedRequests };
}

/** The state of a primary that stops: to follow its source, or to promote itself. */
export function asStandby(
  state: StandbyState,
  settings: StandbySettings,
  change: Partial<Pick<StandbyState, 'epoch' | 'followed' | 'isPromotingItself'>>,
): StandbyState {
  return {
    ...(withRequestUsed(state, settings) ?? state),
    ...change,
    role: 'standby',
    candidates: {},
  };
}

export function withCandidate(
  state: StandbyState,
  name: string,
  position: CopyPosition | undefined,
) {
  const others = Object.entries(state.candidates).filter(([other]) => other !== name);
  const own = position === undefined ? [] : [[name, position] as const];
  return { ...state, candidates: Object.fromEntries([...others, ...own]) };
}

export const comparePositions = (a: CopyPosition, b: CopyPosition): number =>
  a.contentId === b.contentId
    ? 0
    : a.epoch - b.epoch || compareTimelines(a.timeline, b.timeline) || a.index - b.index;

export const furthestOf = ({ candidates }: StandbyState): CopyPosition | undefined =>
  Object.values(candidates).sort(comparePositions).at(-1);

export interface Proposal {
  readonly id: string;
  readonly kind: Request;
  readonly cluster: string;
  readonly installation: string;
  readonly discarded: KnownSuccessor | undefined;
  /** The proposing member, and how long it has been a candidate. */
  readonly name: string;
  readonly waitedMs: number;
}

/** Undefined while more members are awaited. */
export function promoted(
  state: StandbyState,
  settings: StandbySettings,
  { id, kind, cluster, installation, discarded, name, waitedMs }: Proposal,
): StandbyState | undefined {
  const position = state.candidates[name];
  if (state.role !== 'standby' || position === undefined) return undefined;
  // A member that is ahead proposes its own copy sooner, unless it is down.
  const isBehind = kind !== 'planned' && comparePositions(furthestOf(state)!, position) > 0;
  if (isBehind && waitedMs < 2 * LONG_GRACE_MS) return undefined;
  const members = Object.entries(settings.members);
  const voters = members.filter(([one]) => state.candidates[one]?.contentId === position.contentId);
  const absent = members.flatMap(([one]) => (one in state.candidates ? [] : one));
  const isAtEnd = voters.some(([one]) => state.candidates[one]?.isAtEnd) && !isBehind;
  const counts = { members: members.length, voters: voters.length, absent: absent.length };
  if (!(name in settings.members) || waitedMs < graceMsOf(counts, isAtEnd)) return undefined;
  const peerUrls = Object.fromEntries(voters);
  // A successor that is discarded may have taken one epoch and one bump.
  const isUndo = state.isPromotingItself === true;
  const bumps = isUndo || discarded ? 2 : 1;
  const lastEpoch = Math.max(state.epoch, position.epoch, discarded?.epoch ?? 0) + Number(isUndo);
  const { source, sourceId, sourceInstallation, formerMembers, revision } = position;
  const highest = Math.max(...Object.values(state.candidates).map((one) => one.highestRevision));
  const promotion: Promotion = {
    id,
    epoch: kind === 'detached' ? state.epoch : lastEpoch + 1,
    kind,
    cluster,
    clusterId: formatId(clusterOf({ id, voters: peerUrls }, name).clusterId),
    installation,
    source,
    sourceId,
    sourceInstallation,
    discarded: discarded?.installation,
    formerMembers,
    position: { ...position, isAtEnd },
    revisionBump: kind === 'planned' ? 0 : highest - revision + bumps * REVISION_BUMP,
    voters: peerUrls,
    absent,
  };
  const { usedRequests } = withRequestUsed(state, settings) ?? state;
  const primary = { ...NEW_PRIMARY, epoch: promotion.epoch, usedRequests, promotion };
  // The source's destination may be lost, and its cluster cannot have replaced this one yet.
  return kind === 'detached'
    ? { ...primary, followed: state.followed }
    : { ...primary, isStartCheckWaived: true };
}

/** @param isAtEnd no member that is absent can have more */
function graceMsOf(
  { members, voters, absent }: Readonly<Record<'members' | 'voters' | 'absent', number>>,
  isAtEnd: boolean,
): number {
  if (voters === members) return 0;
  if (absent === 0) return LEVELING_MS;
  const isMajority = absent < members / 2;
  if (isMajority && isAtEnd) return SHORT_GRACE_MS;
  return isMajority || isAtEnd ? LONG_GRACE_MS : Infinity;
}

/** The cluster that a promotion starts, as the member `name` sees it. */
export function clusterOf({ id, voters }: Pick<Promotion, 'id' | 'voters'>, name: string) {
  const initialCluster = Object.entries(voters).map(([one, url]) => `${one}=${url}`);
  const plan = { name, initialClusterToken: id, advertisePeerUrls: [voters[name] ?? ''] };
  return plannedCluster(plan, initialCluster.join());
}
