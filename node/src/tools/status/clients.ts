// The state of each declared client, as its last check recorded it.
import { REPORT_INTERVAL_MS, type ClientState } from '../../store/server-flags/client-state.ts';
import { needsAttention, type StatusCondition } from '../../operations/kubernetes/index.ts';
import type { Finding } from './finding.ts';
import { ageText } from '../../foundation/base/humanize.ts';

const STALE_MS = 3 * REPORT_INTERVAL_MS;

export interface ClientStatus {
  readonly name: string;
  readonly state: 'ready' | 'failed' | 'unknown';
  /** Starts with the name. */
  readonly summary: string;
}

export function clientStatuses({ report, users }: ClientState, nowMs: number): ClientStatus[] {
  const ageMs = nowMs - (report?.checkedAtMs ?? 0);
  return (report?.clients ?? []).map(({ name, problem }) => {
    if (ageMs > STALE_MS)
      return { name, state: 'unknown', summary: `${name}: not checked for ${ageText(ageMs)}` };
    if (problem !== '') return { name, state: 'failed', summary: `${name}: ${problem}` };
    return { name, state: 'ready', summary: `${name}: ready (user ${users[name]})` };
  });
}

const ADVICE = {
  ready: 'no action is needed',
  failed:
    'fix that cause. The check repeats every ten seconds, and a pod sees its result within 90 seconds',
  unknown:
    'read `kubectl logs -l app.kubernetes.io/component=reconciler` and apply the configuration again, or restart a local cluster',
};

const clientFinding = ({ state, summary }: ClientStatus): Finding => ({
  severity: state === 'ready' ? 'note' : 'warning',
  what: `client ${summary}`,
  advice: ADVICE[state],
});

/**
 * A pod's copy of the state lags by up to 90 seconds, so just after an installation it still has
 * the problems of the start. The reconciler's condition is current, and takes precedence.
 * @param conditions empty if they are unknown
 */
export function clientFindings(
  clients: readonly ClientStatus[],
  conditions: readonly StatusCondition[],
): Finding[] {
  const current = conditions.find(({ type }) => type === 'Clients');
  return clients.map((client) => {
    if (client.state !== 'failed' || current === undefined || needsAttention(current))
      return clientFinding(client);
    if (current.reason === 'UpToDate')
      return clientFinding({ ...client, state: 'ready', summary: `${client.name}: ready` });
    const what = `client ${client.name}: being set up`;
    return { severity: 'note', what, advice: 'wait for the reconciler' };
  });
}
