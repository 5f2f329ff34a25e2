// What the members of a standby report. See docs/design/standby.md.

/** A member that has not reached the destination for this long reports it as silent. */
export const DESTINATION_SILENCE_MS = 30_000;

/** What a following member reports. */
export interface StandbyProgress {
  /** Empty, like `revision` and `completeUntilMs` are 0, until the member has a copy. */
  readonly source: string;
  readonly revision: number;
  readonly completeUntilMs: number;
  /** The age of the oldest archived write that the copy lacks; 0 if there is none. */
  readonly lagMs: number;
  /** The archive lacks even the timestamps that an idle source writes. */
  readonly isSourceSilent: boolean;
  /** The destination has not responded, so the lag is unknown. */
  readonly isDestinationSilent: boolean;
  /** The successor, if the copy ends with the source's step-down. */
  readonly steppedDownFor: string;
  /** Why the member does not follow or is not promoted; empty if nothing prevents it. */
  readonly problem: string;
  /** The value for the primary's standby.stepDownFor; empty unless the copy is current. */
  readonly token: string;
}

export const NO_PROGRESS: StandbyProgress = {
  source: '',
  revision: 0,
  completeUntilMs: 0,
  lagMs: 0,
  isSourceSilent: false,
  isDestinationSilent: false,
  steppedDownFor: '',
  problem: '',
  token: '',
};

export function standbySummary(progress: StandbyProgress): string {
  const { source, revision, completeUntilMs, lagMs, steppedDownFor, problem } = progress;
  const lag = progress.isDestinationSilent ? 'unknown' : `${(lagMs / 1000).toFixed(1)} s`;
  return [
    source === ''
      ? 'no complete copy yet'
      : `following ${source}, revision ${revision}, lag ${lag}, complete up to ${new Date(completeUntilMs).toISOString()}`,
    steppedDownFor !== '' && `the source has stepped down for ${steppedDownFor}`,
    progress.isDestinationSilent && 'the destination does not respond',
    progress.isSourceSilent && 'the source has stopped archiving',
    problem,
  ]
    .filter(Boolean)
    .join('; ');
}

/** The token, if a majority of the members can take over with it; otherwise ''. */
export function agreedToken(tokens: readonly (string | undefined)[], members: number): string {
  const isAgreed = (token: string | undefined) =>
    tokens.filter((one) => one === token).length > members / 2;
  return tokens.find(isAgreed) ?? '';
}
