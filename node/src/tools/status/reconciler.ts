// Turns the reconciler's status into findings.
import { ageText } from '../../foundation/base/index.ts';
import {
  CONFIG_MAPS,
  KubernetesApi,
  RECONCILER_STOPPED,
  STALE_STATUS_MS,
  STATUS_KEY,
  causeLines,
  isInProgress,
  needsAttention,
  noticeLines,
  parseReconcilerStatus,
  statusAgeMs,
  statusConfigMap,
  type ReconcilerStatus,
  type StatusCondition,
} from '../../operations/kubernetes/index.ts';
import type { Finding } from './finding.ts';

const API_TIMEOUT_MS = 3_000;

/**
 * Why the conditions cannot be relied on, or undefined if they can. A lower age means nothing: the
 * reconciler follows changes through watches, and repeats an idle check only every few minutes.
 * @param configuration the ID of the deployed configuration, if it is known
 */
export function staleness(
  status: ReconcilerStatus | undefined,
  nowMs: number,
  configuration = status?.observedConfiguration,
): string | undefined {
  if (status === undefined) return 'the reconciler has published no status';
  if (status.conditions[0]?.message === RECONCILER_STOPPED) return RECONCILER_STOPPED;
  const ageMs = statusAgeMs(status, nowMs);
  if (ageMs > STALE_STATUS_MS)
    return `the reconciler has not checked the cluster for ${ageText(ageMs)}`;
  if (status.observedConfiguration === configuration) return undefined;
  return 'the reconciler has not seen the current configuration';
}

/** @param kubectl the command prefix for hints, such as `kubectl -n db` */
export function reconcilerFindings(
  status: ReconcilerStatus | undefined,
  { cluster, kubectl, nowMs }: { cluster: string; kubectl: string; nowMs: number },
): Finding[] {
  const deployment = `deployment/${cluster}-reconciler`;
  const stale = staleness(status, nowMs);
  if (stale !== undefined) {
    const advice = `changes are not applied while it is down; check \`${kubectl} describe ${deployment}\` and \`${kubectl} logs ${deployment}\``;
    return [{ severity: 'warning', what: stale, advice }];
  }
  if (status === undefined) return [];
  const { conditions } = status;
  // The members themselves report the outdated clients.
  const notices = conditions
    .flatMap((one) => noticeLines({ ...one, outdatedClients: [] }))
    .map((what): Finding => ({
      severity: 'note',
      what,
      advice: 'nothing, if that is done or not needed',
    }));
  const open = causeLines(conditions).flatMap(([what, condition]): Finding | [] => {
    if (needsAttention(condition))
      return { severity: 'warning', what, advice: 'fix that cause; the reconciler keeps trying' };
    if (!isInProgress(condition)) return [];
    return {
      severity: 'note',
      what,
      advice: `follow it with \`${kubectl} logs -f ${deployment}\``,
    };
  });
  return [...open, ...notices];
}

export interface OwnReconciler {
  readonly findings: readonly Finding[];
  /** Empty if they cannot be relied on. */
  readonly conditions: readonly StatusCondition[];
}

/**
 * Undefined outside a member's pod, and if the status cannot be read, as under the Role of an older
 * release.
 */
export async function observeOwnReconciler(): Promise<OwnReconciler | undefined> {
  const { POD_NAMESPACE: namespace, POD_NAME: pod = '' } = process.env;
  const cluster = /^(.+)-\d$/.exec(pod)?.[1];
  if (namespace === undefined || cluster === undefined) return undefined;
  try {
    const api = KubernetesApi.fromPod(undefined, API_TIMEOUT_MS);
    const place = { namespace, name: statusConfigMap(cluster) };
    const found = await api.find(CONFIG_MAPS, place).finally(() => api.close());
    const status = parseReconcilerStatus(found?.data?.[STATUS_KEY]);
    const nowMs = api.serverMs ?? Date.now();
    return {
      findings: reconcilerFindings(status, { cluster, kubectl: `kubectl -n ${namespace}`, nowMs }),
      conditions: status && staleness(status, nowMs) === undefined ? status.conditions : [],
    };
  } catch {
    return undefined;
  }
}
