// The JSON in which a member reports why it, or a peer, does not serve. Like /metrics, it requires
// no authentication.
import type { StandbyProgress } from './standby-progress.ts';

export const STATES_PATH = '/binnacle/states';
const MAX_DETAIL_CHARACTERS = 2_000;

export type ReportedCode =
  | 'loading'
  | 'data-lost'
  | 'rebuilding'
  | 'stale-disk-check'
  | 'stale-disk'
  | 'missing-entries'
  | 'history-conflict'
  | 'waiting-for-quorum'
  | 'catching-up'
  | 'installing-snapshot'
  | 'snapshot-not-stored'
  | 'not-advancing'
  | 'not-admitted'
  | 'writes-suspended'
  | 'standby'
  | 'standby-stalled'
  | 'stepped-down'
  | 'diverged'
  | 'start-failed';

export interface ReportedState {
  /** A later version may report other codes. */
  readonly code: ReportedCode;
  /** May be empty. */
  readonly detail: string;
}

export interface StoppedPeer extends ReportedState {
  /** In hexadecimal. */
  readonly memberId: string;
}

/** A `stalled` member is connected, but does not acknowledge or receive entries. */
export type MemberProgress = 'advancing' | 'stalled' | 'unreachable';

/** One member's view of the cluster. IDs are in hexadecimal. */
export interface ProgressReport {
  readonly isLeader: boolean;
  /** The member has a leader under which entries are committed. */
  readonly canCommit: boolean;
  readonly voters: readonly {
    readonly memberId: string;
    readonly name: string;
    readonly progress: MemberProgress;
  }[];
}

/** A member's latest dial of a peer URL has failed, because either side rejected a certificate. */
export interface CertificateError {
  readonly url: string;
  readonly error: string;
}

export interface StateReport {
  readonly name: string;
  /** In hexadecimal. Empty until the member has loaded its data. */
  readonly memberId: string;
  readonly states: readonly ReportedState[];
  readonly stoppedPeers: readonly StoppedPeer[];
  /** The member's wall clock. */
  readonly nowMs?: number;
  /** Reported once the member has loaded its data. */
  readonly progress?: ProgressReport;
  /** Reported if there are any. */
  readonly certificateErrors?: readonly CertificateError[];
  /** Reported by the members of a standby. */
  readonly standby?: StandbyProgress;
}

/** Undefined if the text is not a report. */
export function stateReportIn(json: string): StateReport | undefined {
  const { name, memberId, states, stoppedPeers, nowMs, progress, certificateErrors, standby } =
    fieldsOf(parsed(json));
  if (!Array.isArray(states) || !Array.isArray(stoppedPeers)) return undefined;
  return {
    name: textOf(name),
    memberId: textOf(memberId),
    states: states.map(stateOf),
    stoppedPeers: stoppedPeers.map(stateOf),
    ...(typeof nowMs === 'number' && { nowMs }),
    ...progressIn(progress),
    ...(standby !== undefined && { standby: standbyOf(standby) }),
    ...(Array.isArray(certificateErrors) && {
      certificateErrors: certificateErrors.map(certificateErrorOf),
    }),
  };
}

function standbyOf(value: unknown): StandbyProgress {
  const fields = fieldsOf(value);
  return {
    source: textOf(fields['source']),
    revision: Number(fields['revision']) || 0,
    completeUntilMs: Number(fields['completeUntilMs']) || 0,
    lagMs: Number(fields['lagMs']) || 0,
    isSourceSilent: fields['isSourceSilent'] === true,
    isDestinationSilent: fields['isDestinationSilent'] === true,
    steppedDownFor: textOf(fields['steppedDownFor']),
    problem: textOf(fields['problem']),
    token: textOf(fields['token']),
  };
}

function certificateErrorOf(value: unknown): CertificateError {
  const { url, error } = fieldsOf(value);
  return { url: textOf(url), error: textOf(error) };
}

function progressIn(value: unknown): Pick<StateReport, 'progress'> {
  const { isLeader, canCommit, voters } = fieldsOf(value);
  if (!Array.isArray(voters)) return {};
  const known = voters.map(fieldsOf).map(
    ({ memberId, name, progress }) =>
      ({
        memberId: textOf(memberId),
        name: textOf(name),
        progress: progress === 'advancing' || progress === 'unreachable' ? progress : 'stalled',
      }) as const,
  );
  return {
    progress: { isLeader: isLeader === true, canCommit: canCommit === true, voters: known },
  };
}

/** Missing fields are empty. */
export const stoppedPeerIn = (json: string): StoppedPeer => stateOf(parsed(json));

function stateOf(value: unknown): StoppedPeer {
  const { memberId, code, detail } = fieldsOf(value);
  // Readers tolerate unknown codes.
  return { memberId: textOf(memberId), code: textOf(code) as ReportedCode, detail: textOf(detail) };
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' ? { ...value } : {};

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value.slice(0, MAX_DETAIL_CHARACTERS) : '';

/** With this header, a member that a majority contradicts still serves a read. */
export const UNCONFIRMED_HEADER = 'binnacle-unconfirmed';
