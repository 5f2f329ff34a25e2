// Prometheus alerts. Each has a runbook in docs/alerts. Metric names and labels follow etcd.
import { hasStandby, type ClusterConfig } from '../../node/src/operations/cluster-config/index.ts';
import { hasSecondary } from '../../node/src/operations/cluster-config/secondary.ts';
import { STALE_STATUS_MS } from '../../node/src/operations/kubernetes/reconciler-status.ts';
import { selector, type Alert, type AlertParams } from './alert.ts';
import { backupAlerts } from './backup-alerts.ts';
import type { AlertRule } from './manifest.ts';
import { servingAlerts } from './serving-alerts.ts';
import type { ClusterSetup } from './types.ts';

type Tls = ClusterConfig['tls'];

const NEAR_QUOTA = 0.8;
const NEAR_MEMORY_LIMIT = 0.8;
/** Below 1, because the write that would reach the limit is rejected. */
const MEMORY_EXHAUSTED = 0.98;
const SLOW_FSYNC_SECONDS = 0.5;
const LEADER_CHANGES = 4;
/** A twelfth of this is one week. */
const MAX_LIFETIME_DAYS = 84;
/** How long a rebuild is reported. */
const REBUILD_SECONDS = 3_600;
const VOLUME_LEFT = 0.1;

function leadership(params: AlertParams): Alert[] {
  const or = `or vector(${params.members}))`;
  const up = `(count(up${selector(params)} == 1) or vector(0))`;
  const isStalled = `binnacle_server_advancing${selector(params)} == 0`;
  const isUp = `up${selector(params)} == 1`;
  const working = `(count(${isUp} unless on (instance) ${isStalled}) or vector(0))`;
  const wanted = `(max(binnacle_wanted_members${selector(params)}) ${or}`;
  const isVoter = selector(params).replace('}', ',role="voter"}');
  const voters = `(max(binnacle_cluster_members${isVoter}) ${or}`;
  return [
    {
      alert: 'BinnacleNoLeader',
      runbook: 'no-leader',
      severity: 'critical',
      for: '1m',
      expr: `etcd_server_has_leader${selector(params)} == 0`,
      summary: '{{ $labels.pod }} has no leader that commits writes.',
    },
    {
      alert: 'BinnacleMemberDown',
      runbook: 'member-down',
      severity: 'warning',
      for: '3m',
      expr: `${up} < ${wanted}`,
      summary: 'One or more members are down; only {{ $value }} are reachable.',
    },
    {
      alert: 'BinnacleQuorumAtRisk',
      runbook: 'quorum-at-risk',
      severity: 'critical',
      for: '5m',
      expr: `${working} < ${voters} and ${working} < floor(${voters} / 2) + 2`,
      summary:
        'Only {{ $value }} members are reachable and advancing; the cluster cannot tolerate another failure.',
    },
    {
      alert: 'BinnacleMemberNotAdvancing',
      runbook: 'member-not-advancing',
      severity: 'warning',
      for: '3m',
      expr: `${isStalled} unless binnacle_disk_stalled${selector(params)} == 1`,
      summary: '{{ $labels.pod }} is running, but does not keep up with the cluster.',
    },
    {
      alert: 'BinnaclePeerLinkBroken',
      runbook: 'peer-link-broken',
      severity: 'warning',
      for: '2m',
      expr: `max by (from, to) (binnacle_peer_link_broken${selector(params)}) == 1`,
      summary:
        'The link from {{ $labels.from }} to {{ $labels.to }} is broken, or drops large packets.',
    },
    {
      alert: 'BinnacleLeaderChanges',
      runbook: 'leader-changes',
      severity: 'warning',
      for: '5m',
      expr:
        `max(increase(etcd_server_leader_changes_seen_total${selector(params)}[15m])) ` +
        `>= ${LEADER_CHANGES}`,
      summary: 'The leader changed {{ $value }} times in the last 15 minutes.',
    },
  ];
}

function database(params: AlertParams): Alert[] {
  const size = `etcd_mvcc_db_total_size_in_bytes${selector(params)}`;
  const quota = `etcd_server_quota_backend_bytes${selector(params)}`;
  const rebuilt = `binnacle_data_check_last_rebuild_timestamp_seconds${selector(params)}`;
  return [
    {
      alert: 'BinnacleDatabaseNearQuota',
      runbook: 'database-near-quota',
      severity: 'warning',
      for: '10m',
      expr: `${size} / ${quota} > ${NEAR_QUOTA}`,
      summary:
        'The database of {{ $labels.pod }} is using {{ $value | humanizePercentage }} of its quota.',
    },
    {
      alert: 'BinnacleNoSpace',
      runbook: 'no-space',
      severity: 'critical',
      for: '1m',
      expr: `max(binnacle_nospace_alarm${selector(params)}) == 1`,
      summary: 'A database has reached its quota (NOSPACE alarm); the cluster is rejecting writes.',
    },
    {
      alert: 'BinnacleDataCorrupt',
      runbook: 'data-corrupt',
      severity: 'critical',
      for: '1m',
      expr: [
        `max(binnacle_corrupt_alarm${selector(params)}) == 1`,
        `max(binnacle_database_damaged${selector(params)}) == 1`,
        `time() - max(${rebuilt}) < ${REBUILD_SECONDS}`,
      ].join(' or '),
      summary:
        'A member has a damaged database or was rebuilt, or the cluster is rejecting requests (CORRUPT alarm).',
    },
    {
      alert: 'BinnacleDataNoMajority',
      runbook: 'data-no-majority',
      severity: 'critical',
      for: '1m',
      expr: `max(binnacle_data_check_no_majority${selector(params)}) == 1`,
      summary:
        'Members have different data, and no checksum shows whose is correct. Compare them and choose one.',
    },
  ];
}

function disk(params: AlertParams): Alert[] {
  const claimName = `data-${params.name}-[0-9]`;
  const claims = `{namespace="${params.namespace}",persistentvolumeclaim=~"${claimName}"}`;
  const available = `kubelet_volume_stats_available_bytes${claims}`;
  const fsyncs = `etcd_disk_wal_fsync_duration_seconds_bucket${selector(params)}`;
  return [
    {
      alert: 'BinnacleVolumeNearlyFull',
      runbook: 'volume-nearly-full',
      severity: 'warning',
      for: '10m',
      expr: `${available} / kubelet_volume_stats_capacity_bytes${claims} < ${VOLUME_LEFT}`,
      summary:
        'Volume {{ $labels.persistentvolumeclaim }} has only {{ $value | humanizePercentage }} free space.',
    },
    {
      alert: 'BinnacleDiskStalled',
      runbook: 'disk-stalled',
      severity: 'critical',
      for: '1m',
      expr: `binnacle_disk_stalled${selector(params)} == 1`,
      summary: 'The disk of {{ $labels.pod }} has stopped completing writes.',
    },
    {
      alert: 'BinnacleSlowFsync',
      runbook: 'slow-fsync',
      severity: 'warning',
      for: '10m',
      expr: `histogram_quantile(0.99, rate(${fsyncs}[5m])) > ${SLOW_FSYNC_SECONDS}`,
      summary:
        'The 99th percentile WAL fsync latency on {{ $labels.pod }} is {{ $value | humanizeDuration }}.',
    },
  ];
}

function memory(params: AlertParams): Alert[] {
  const usage = `binnacle_memory_usage_ratio${selector(params)}`;
  return [
    {
      alert: 'BinnacleMemoryNearLimit',
      runbook: 'memory-near-limit',
      severity: 'warning',
      for: '10m',
      expr: `${usage} > ${NEAR_MEMORY_LIMIT}`,
      summary:
        'Keys on {{ $labels.pod }} are using {{ $value | humanizePercentage }} of the memory available to them.',
    },
    {
      alert: 'BinnacleMemoryExhausted',
      runbook: 'memory-exhausted',
      severity: 'critical',
      for: '1m',
      expr: `${usage} >= ${MEMORY_EXHAUSTED}`,
      summary: '{{ $labels.pod }} is low on memory and is rejecting writes that add keys.',
    },
  ];
}

function certificates(params: AlertParams): Alert[] {
  const expiry = `binnacle_certificate_expiry_timestamp_seconds${selector(params)}`;
  const outdated = 'binnacle_certificate_outdated_client_expiry_timestamp_seconds';
  return [
    {
      alert: 'BinnacleCertificateNearExpiry',
      needs: 'tls',
      runbook: 'certificate-near-expiry',
      severity: 'critical',
      for: '1h',
      expr: `${expiry} - time() < ${params.certificateSeconds}`,
      summary:
        'The {{ $labels.certificate }} certificate of {{ $labels.pod }} expires in {{ $value | humanizeDuration }}.',
    },
    {
      alert: 'BinnacleClientCertificateOutdated',
      needs: 'tls',
      runbook: 'client-certificate-outdated',
      severity: 'warning',
      for: '1h',
      expr: `min by (user, address, reason) (${outdated}${selector(params)})`,
      summary:
        'A client has not loaded its new certificate ({{ $labels.reason }}). `kubectl binnacle status` names it.',
    },
  ];
}

/**
 * Backups have their own alerts. The reconciler retries, so a failure may not show at every scrape.
 */
function notConverged(params: AlertParams): Alert {
  const probed = `binnacle_reconciler_last_probe_timestamp_seconds${selector(params)}`;
  const isFailing = selector(params).replace('}', ',reason=~"Failed|Degraded",type!="Backups"}');
  return {
    alert: 'BinnacleNotConverged',
    runbook: 'not-converged',
    severity: 'warning',
    for: '15m',
    expr: [
      `max(max_over_time(binnacle_reconciler_condition${isFailing}[10m])) > 0`,
      `time() - max(${probed}) > ${STALE_STATUS_MS / 1000}`,
    ].join(' or '),
    summary: 'The reconciler is down, or cannot apply the configuration.',
  };
}

/** All alerts. The chart's copy is generated by passing placeholders. */
export function alertsIn(params: AlertParams): Alert[] {
  return [
    ...leadership(params),
    ...servingAlerts(params),
    ...database(params),
    ...disk(params),
    ...memory(params),
    ...certificates(params),
    ...backupAlerts(params),
    notConverged(params),
  ];
}

/**
 * A twelfth of the lifetime, at most one week. Renewal is due when a third (or 30 hours) remains
 * and the job runs daily, so a certificate that renews normally never gets this close to expiry,
 * even with a two-day lifetime.
 */
function certificateSeconds({ certificateLifetimeDays, caLifetimeDays }: Tls): number {
  return (Math.min(MAX_LIFETIME_DAYS, certificateLifetimeDays, caLifetimeDays) * 24 * 3600) / 12;
}

export function alertsOf({ config, namespace }: ClusterSetup): Alert[] {
  const { name, members, tls, backup } = config;
  const params: AlertParams = {
    namespace,
    name,
    members: String(members),
    backupHours: String(backup.maxAgeHours),
    backupSeconds: String(backup.maxAgeHours * 3600),
    secondaryHours: String(backup.secondary.maxAgeHours),
    secondarySeconds: String(backup.secondary.maxAgeHours * 3600),
    certificateSeconds: String(certificateSeconds(tls)),
  };
  const isOn = {
    tls: tls.mode !== 'plain',
    backup: backup.enabled && backup.verify,
    secondary: hasSecondary(backup) && backup.verify,
    archive: backup.continuous,
    standby: hasStandby(config),
  };
  return alertsIn(params).filter(({ needs }) => needs === undefined || isOn[needs]);
}

/**
 * Converts an alert to a PrometheusRule entry. Uses runbook_url only for real URLs, because
 * Alertmanager renders it as a link.
 */
export function ruleOf(alert: Alert, runbookBase: string): AlertRule {
  // The default is the first release's directory. It appears in users' files, so it stays and maps
  // to the current location.
  const base = runbookBase === 'infra/runbooks/' ? 'docs/alerts/' : runbookBase;
  const runbook = `${base}${alert.runbook}.md`;
  const where = runbook.includes('://') ? { runbook_url: runbook } : { runbook };
  return {
    alert: alert.alert,
    expr: alert.expr,
    for: alert.for,
    labels: { severity: alert.severity },
    annotations: { summary: alert.summary, ...where },
  };
}
