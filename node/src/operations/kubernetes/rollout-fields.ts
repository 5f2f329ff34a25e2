// Rollout constants shared by the StatefulSet manifest and the reconciler. The chart repeats them.

/** Above every ordinal, so the StatefulSet controller never stops a pod to update it. */
export const HELD_PARTITION = 1_000;

/**
 * A StatefulSet annotation that names the Deployment that stays unready until the rollout
 * completes.
 */
export const ROLLOUT_GATE = 'binnacle.dev/rollout-gate';

/** An annotation of the gate with a `RolloutResult`, absent while the rollout is in progress. */
export const ROLLOUT_RESULT = 'binnacle.dev/rollout-result';

/** A StatefulSet annotation with the lowest ordinal to update: `rollout.partition`, or the user's. */
export const USER_PARTITION = 'binnacle.dev/partition';

/** A StatefulSet annotation with `rollout.proofSeconds`, absent at the default. */
export const PROOF_SECONDS = 'binnacle.dev/proof-seconds';
export const DEFAULT_PROOF_SECONDS = 10;

/** A StatefulSet annotation with `rollout.startTimeoutSeconds`, absent at the default. */
export const START_TIMEOUT_SECONDS = 'binnacle.dev/start-timeout-seconds';
export const DEFAULT_START_TIMEOUT_SECONDS = 90;

/**
 * On the StatefulSet and the configuration's ConfigMap: a hash of the pod template and the
 * partition. They differ while a deployment has written only one of the two.
 */
export const TEMPLATE_CHECKSUM = 'binnacle.dev/template-checksum';

/** A StatefulSet annotation with the resources of the trial pod, as JSON. */
export const TRIAL_RESOURCES = 'binnacle.dev/trial-resources';

/**
 * On a pod of etcd, from the takeover. `follower`: all members are healthy, so this one may be
 * replaced first. Until a Binnacle member runs, the reconciler has no report to rely on. `outage`:
 * the user has accepted that all members are replaced at once.
 */
export const REPLACE_FIRST = 'binnacle.dev/replace-first';

export const trialPodName = (cluster: string): string => `${cluster}-trial`;

/** The Job that replaces a scheduled backup which a failed pod template keeps from starting. */
export const fallbackJobName = (cronJob: string): string => `${cronJob}-fallback`;
