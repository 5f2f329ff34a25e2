// The status that the reconciler publishes in the ConfigMap <name>-status. Members read it too, so
// it is parsed without zod.
import { createHash } from 'node:crypto';

export const STATUS_KEY = 'status.json';
export const statusConfigMap = (cluster: string): string => `${cluster}-status`;

/** Every condition is checked at least every three minutes. */
export const STALE_STATUS_MS = 5 * 60_000;

/** The message of every condition, from a reconciler's shutdown until its successor has started. */
export const RECONCILER_STOPPED = 'the reconciler has stopped, and no new one has started yet';

export const CONDITION_TYPES = [
  'Members',
  'Rollout',
  'Certificates',
  'Clients',
  'Volumes',
  'Backups',
] as const;
export type ConditionType = (typeof CONDITION_TYPES)[number];

export type ConditionReason =
  | 'UpToDate'
  /** Not checked since the configuration changed. */
  | 'Pending'
  | 'Progressing'
  /**
   * Waits for something that has no deadline, such as a restore. A deployment does not wait for it.
   */
  | 'Deferred'
  /** Needs attention, but does not fail a deployment. */
  | 'Degraded'
  /** Needs attention. The reconciler keeps trying. */
  | 'Failed';

/** Things for people to do, which the reconciler cannot. */
export interface Notices {
  /** A line for each client whose certificate is from an old CA, or expires soon. */
  readonly outdatedClients?: readonly string[] | undefined;
  readonly notices?: readonly string[] | undefined;
}

export interface StatusCondition extends Notices {
  readonly type: ConditionType;
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: ConditionReason;
  readonly message: string;
  readonly lastTransitionTime: string;
}

export interface ReconcilerStatus {
  /** The pod that wrote it. */
  readonly reconciler: string;
  /** The `configurationId` that the conditions refer to. */
  readonly observedConfiguration: string;
  /**
   * The last request of `binnacle reconcile` that every condition reflects, or 0 while some do not.
   */
  readonly observedRequest: number;
  /** The time of the oldest condition's last check. */
  readonly lastProbeTime: string;
  readonly conditions: readonly StatusCondition[];
}

export const configurationId = (kitJson: string): string =>
  createHash('sha256').update(kitJson).digest('hex').slice(0, 16);

export const isInProgress = ({ reason }: Pick<StatusCondition, 'reason'>): boolean =>
  reason === 'Pending' || reason === 'Progressing';

export const needsAttention = ({ reason }: Pick<StatusCondition, 'reason'>): boolean =>
  reason === 'Degraded' || reason === 'Failed';

export const statusAgeMs = ({ lastProbeTime }: ReconcilerStatus, nowMs: number): number =>
  nowMs - Date.parse(lastProbeTime);

/** Messages quote registries and webhooks, and are printed to terminals. */
export const conditionLine = ({ type, message }: StatusCondition): string =>
  `${type.toLowerCase()}: ${message}`.replace(/[\p{Cc}\s]+/gu, ' ');

/** One line for the conditions that have the same cause, with the first of them. */
export function causeLines(conditions: readonly StatusCondition[]): [string, StatusCondition][] {
  const causes = Map.groupBy(conditions, ({ reason, message }) => `${reason} ${message}`);
  return [...causes.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const line = conditionLine(first);
    const types = others.map(({ type }) => `, ${type.toLowerCase()}`).join('');
    return [[line.replace(':', `${types}:`), first]];
  });
}

export const noticeLines = (condition: StatusCondition): string[] =>
  [condition.notices ?? [], condition.outdatedClients ?? []]
    .flat()
    .map((message) => conditionLine({ ...condition, message }));

/**
 * Returns undefined if the text is missing or invalid. A later version may add types and reasons.
 */
export function parseReconcilerStatus(text: string | undefined): ReconcilerStatus | undefined {
  try {
    const status = JSON.parse(text ?? '') as ReconcilerStatus; // checked below
    const texts = status.conditions.flatMap((one) => [one.type, one.reason, one.message]);
    const isValid =
      [...texts, status.observedConfiguration].every((one) => typeof one === 'string') &&
      Number.isSafeInteger(status.observedRequest) &&
      !Number.isNaN(Date.parse(status.lastProbeTime));
    return isValid ? status : undefined;
  } catch {
    return undefined;
  }
}
