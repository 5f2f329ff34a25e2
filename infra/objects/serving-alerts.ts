// The alerts about members that run and have a leader, but do not serve.
import { selector, type Alert, type AlertParams } from './alert.ts';

/** A standby exports no `binnacle_server_started`, so this is never true of one. */
const noneStarted = (params: AlertParams): string =>
  `max(binnacle_server_started${selector(params)}) == 0`;

export const servingAlerts = (params: AlertParams): Alert[] => [
  {
    alert: 'BinnacleSteppedDown',
    runbook: 'stepped-down',
    severity: 'critical',
    for: '10m',
    expr: `max(binnacle_stepped_down${selector(params)}) == 1`,
    summary:
      'The cluster has stepped down and serves no clients. If its successor serves, make it a standby; otherwise promote the successor.',
  },
  {
    alert: 'BinnacleNotServing',
    runbook: 'not-serving',
    severity: 'critical',
    for: '5m',
    expr: noneStarted(params),
    summary:
      'The members are running, but none serves clients. They may be waiting for a restore, or for the start check.',
  },
  {
    alert: 'BinnacleSnapshotNotStored',
    runbook: 'snapshot-not-stored',
    severity: 'critical',
    for: '2m',
    expr: `binnacle_server_snapshot_not_stored${selector(params)} == 1`,
    summary: "{{ $labels.pod }} cannot catch up, because it cannot store the leader's snapshot.",
  },
  podNotReady(params),
];

/** A member that is down has its own alert. The temporary member is up, but is not a replica. */
function podNotReady(params: AlertParams): Alert {
  const ready = `max(binnacle_ready_members${selector(params)})`;
  const wanted = `max(binnacle_wanted_members${selector(params)})`;
  return {
    alert: 'BinnaclePodNotReady',
    runbook: 'pod-not-ready',
    severity: 'warning',
    for: '10m',
    expr: `${ready} < count(up${selector(params)} == 1) < ${wanted} unless ${noneStarted(params)}`,
    summary:
      'Only {{ $value }} member pods are ready, although more are running. A sidecar or a member that is catching up may be the cause.',
  };
}
