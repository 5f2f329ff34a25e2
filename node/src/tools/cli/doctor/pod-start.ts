// Reports why the member in this pod has not started. Its client port is closed, so the reason
// comes from the probe port.
import { podContext } from '../recover/pod-context.ts';
import type { Finding } from '../../status/index.ts';
import { probeUrl } from '../../../operations/kubernetes/index.ts';
import { callUrl, textOf } from '../../../store/peer/index.ts';
import { tunnels } from '../../../foundation/platform/tunnels.ts';
import { PROBE_ROUTES } from '../../../foundation/wire/probe-routes.ts';

const TIMEOUT_MS = 10_000;

/** Returns undefined outside a member pod, or once the member is running. */
export async function podStartFinding(
  environment: NodeJS.ProcessEnv,
): Promise<Finding | undefined> {
  const place = podContext(environment);
  if (place === undefined) return undefined;
  const pod = environment['POD_NAME'] ?? '';
  const ordinal = Number(pod.slice(place.statefulSet.length + 1));
  const isTest = environment['BINNACLE_TEST_POD_HOSTS'] !== undefined;
  const reason = await startProblem(
    isTest ? place.hostOf(ordinal) : (tunnels()?.ownHost ?? '127.0.0.1'),
  );
  if (reason === undefined) return undefined;
  // The member's message states the problem first, then the fix.
  const [problem, ...rest] = reason.split('. ');
  return {
    severity: 'critical',
    what: `${pod} has not started: ${problem}`,
    effect: rest.length > 0 ? 'waiting' : 'degraded',
    advice: rest.join('. ') || `wait, or check its log: kubectl -n ${place.namespace} logs ${pod}`,
  };
}

async function startProblem(host: string): Promise<string | undefined> {
  try {
    const response = await callUrl(PROBE_ROUTES.startup, probeUrl(host), { timeoutMs: TIMEOUT_MS });
    return response.status === 500 ? textOf(response).trim() : undefined;
  } catch {
    return undefined;
  }
}
