// Which alerts fire in which situation, as evaluated by Prometheus's promtool.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { clusterSchema } from '../../node/src/operations/cluster-config/index.ts';
import { cacheDirectory } from '../../node/src/foundation/platform/testing/cache.ts';
import { alertsOf, ruleOf } from './alerts.ts';

/** .ci/run unpacks it into the cache. */
const unpacked = join(cacheDirectory, 'prometheus/usr/bin/promtool');
const promtool = existsSync(unpacked) ? unpacked : 'promtool';
const isInstalled = spawnSync(promtool, ['--version']).status === 0;
if (!isInstalled) console.log('skipped: promtool is not installed');

/** Longer than backup.maxAgeHours and the `for` of its alert together. */
const MINUTES = 90;
/** The value of a timestamp that is always current. */
const NOW = `0+60x${MINUTES}`;

const config = clusterSchema.parse({
  backup: {
    enabled: true,
    continuous: true,
    maxAgeHours: 1,
    schedule: '*/15 * * * *',
    secondary: {
      destination: { kind: 's3', s3: { bucket: 'far' } },
      maxAgeHours: 1,
      schedule: '*/15 * * * *',
    },
  },
  standby: { from: { destination: { kind: 'gcs', gcs: { bucket: 'east' } } } },
});

/** A number is constant, and a string is in promtool's notation with one value per minute. */
type Pod = Readonly<Record<string, number | string>>;

const POD: Pod = {
  up: 1,
  binnacle_wanted_members: 3,
  binnacle_ready_members: 3,
  binnacle_reconciler_last_probe_timestamp_seconds: NOW,
};
const STANDBY: Pod = {
  ...POD,
  binnacle_standby_lag_seconds: 0,
  binnacle_standby_stalled: 0,
  binnacle_standby_source_silent: 0,
  binnacle_standby_destination_silent: 0,
};
const UNARCHIVED: Pod = {
  ...POD,
  process_start_time_seconds: 0,
  etcd_server_has_leader: 1,
  binnacle_server_advancing: 1,
  binnacle_server_started: 1,
  binnacle_server_snapshot_not_stored: 0,
  binnacle_stepped_down: 0,
  binnacle_drill: 0,
};
const PRIMARY: Pod = {
  ...UNARCHIVED,
  binnacle_backup_last_verified_timestamp_seconds: NOW,
  binnacle_backup_secondary_last_verified_timestamp_seconds: NOW,
  binnacle_archive_lag_seconds: 0,
  binnacle_archive_last_report_timestamp_seconds: NOW,
};

const three = (pod: Pod): Pod[] => [pod, pod, pod];
const TWO_READY: Pod = { ...PRIMARY, binnacle_ready_members: 2 };

const SITUATIONS: [situation: string, pods: Pod[], firing: string[]][] = [
  ['a healthy primary', three(PRIMARY), []],
  ['a healthy standby', three(STANDBY), []],
  ['a drill', three({ ...UNARCHIVED, binnacle_drill: 1 }), []],
  [
    'a primary without copies',
    three(UNARCHIVED),
    ['ArchiveLag', 'BackupNotVerified', 'SecondaryBackupNotVerified'],
  ],
  ['a step-down', three({ ...UNARCHIVED, binnacle_stepped_down: 1 }), ['SteppedDown']],
  [
    'a step-down of five minutes ago',
    three({ ...PRIMARY, binnacle_stepped_down: `0x${MINUTES - 5} 1x5` }),
    [],
  ],
  [
    'members that wait for the start check or a restore',
    three({ ...PRIMARY, binnacle_server_started: 0, binnacle_ready_members: 0 }),
    ['NotServing'],
  ],
  [
    'pods that wait before they start a member',
    three({ up: 0 }),
    ['ArchiveLag', 'BackupNotVerified', 'MemberDown', 'QuorumAtRisk', 'SecondaryBackupNotVerified'],
  ],
  [
    'a learner that cannot store the snapshot',
    [
      TWO_READY,
      TWO_READY,
      { ...TWO_READY, binnacle_server_started: 0, binnacle_server_snapshot_not_stored: 1 },
    ],
    ['PodNotReady', 'SnapshotNotStored'],
  ],
  ['a sidecar that is not ready', three(TWO_READY), ['PodNotReady']],
  [
    'a sidecar of a standby that is not ready',
    three({ ...STANDBY, binnacle_ready_members: 2 }),
    ['PodNotReady'],
  ],
  ['a follower that hangs', [TWO_READY, TWO_READY, { up: 0 }], ['MemberDown', 'QuorumAtRisk']],
  ['a temporary member', [...three(PRIMARY), { ...PRIMARY, binnacle_server_started: 0 }], []],
];

const seriesOf = (pod: Pod, ordinal: number) =>
  Object.entries(pod).map(([metric, value]) => ({
    series: `${metric}{namespace="shop",job="binnacle",instance="${ordinal}",pod="${ordinal}"}`,
    values: typeof value === 'string' ? value : `${value}+0x${MINUTES}`,
  }));

test.skipIf(!isInstalled).each(SITUATIONS)('%s', (_situation, pods, firing) => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-alerts-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const write = (name: string, content: object) =>
    writeFileSync(join(directory, name), JSON.stringify(content));
  const alerts = alertsOf({ config, namespace: 'shop', managedBy: 'Pulumi' });
  write('rules.json', { groups: [{ name: 'all', rules: alerts.map((one) => ruleOf(one, '')) }] });
  const check = {
    expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: `${MINUTES}m`,
    exp_samples: firing.map((name) => ({ labels: `{alertname="Binnacle${name}"}`, value: 1 })),
  };
  write('test.json', {
    rule_files: ['rules.json'],
    tests: [{ interval: '1m', input_series: pods.flatMap(seriesOf), promql_expr_test: [check] }],
  });
  const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', 'test.json'], {
    cwd: directory,
    encoding: 'utf8',
  });
  expect(status, `${stdout}${stderr}`).toBe(0);
});
