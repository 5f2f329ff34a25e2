import * as fs from 'node:fs';
import { X509Certificate } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { createAuthority, isDue } from '../../node/src/foundation/pki/index.ts';
import { clusterSchema } from '../../node/src/operations/cluster-config/index.ts';
import { alertsOf, ruleOf } from './alerts.ts';
import { dashboard } from './dashboard.ts';
import type { ClusterSetup } from './types.ts';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const text = (path: string): string => fs.readFileSync(at(path), 'utf8');

const setup: ClusterSetup = {
  config: clusterSchema.parse({
    backup: {
      enabled: true,
      continuous: true,
      secondary: { destination: { kind: 's3', s3: { bucket: 'far' } } },
    },
    standby: { from: { destination: { kind: 'gcs', gcs: { bucket: 'east' } } } },
  }),
  namespace: 'shop',
  managedBy: 'Pulumi',
};
const alerts = alertsOf(setup);
const HOUR_MS = 3_600_000;

/** The metrics of members, Prometheus and the kubelets. */
const shown = new Set(
  fs
    .readdirSync(at('../../node/src'), { recursive: true, encoding: 'utf8' })
    .filter((path) =>
      /^\w+\/(server|integrity|pod|accounting|telemetry|tls)\/.*(?<!\.test)\.ts$/.test(path),
    )
    .flatMap((path) => text(`../../node/src/${path}`).match(/'(etcd|binnacle|grpc)_\w+'/g) ?? [])
    .map((name) => name.slice(1, -1)),
);
const OTHERS = ['up', 'process_resident_memory_bytes', 'process_start_time_seconds'];
const metricsIn = (expr: string): string[] =>
  [...expr.matchAll(/([a-z_]+)\{/g)].map((match) => match[1]!.replace(/_bucket$/, ''));
const isKnown = (name: string): boolean =>
  shown.has(name) || OTHERS.includes(name) || name.startsWith('kubelet_volume_stats_');

describe('alerts', () => {
  it.each(alerts.map((alert) => [alert.alert, alert] as const))(
    '%s has a runbook',
    (name, alert) => {
      expect(text(`../../docs/alerts/${alert.runbook}.md`)).toMatch(new RegExp(`^# ${name}\\n`));
      expect(text('../../docs/alerts/README.md')).toContain(`[${name}](${alert.runbook}.md)`);
      const { annotations } = ruleOf(alert, 'https://example.com/') as { annotations: object };
      expect(annotations).toMatchObject({ runbook_url: `https://example.com/${alert.runbook}.md` });
    },
  );

  it('link to their runbooks, also with the first release’s default', () => {
    const { runbookBase } = setup.config.monitoring.prometheusRule;
    for (const alert of alerts) {
      const { runbook } = ruleOf(alert, runbookBase).annotations;
      expect(fs.existsSync(at(`../../${runbook}`)), runbook).toBe(true);
    }
  });

  it('query only metrics that exist', () => {
    const unknown = alerts.flatMap(({ expr }) => metricsIn(expr)).filter((name) => !isKnown(name));
    expect(unknown).toEqual([]);
    expect(alerts.every(({ expr }) => metricsIn(expr).length > 0)).toBe(true);
  });

  it('select only this cluster', () => {
    for (const { expr } of alerts)
      for (const selector of expr.match(/\{[^}]*\}/g) ?? []) {
        expect(selector).toContain('namespace="shop"');
        expect(selector).toContain('binnacle');
      }
  });

  it('are omitted for disabled features', () => {
    const config = clusterSchema.parse({ tls: { mode: 'plain' } });
    const names = alertsOf({ ...setup, config }).map(({ runbook }) => runbook);
    expect(names).not.toContain('certificate-near-expiry');
    expect(names).not.toContain('backup-not-verified');
    expect(names).not.toContain('archive-lag');
    expect(names).not.toContain('standby-behind');
  });

  /** Evaluates an alert's expression with the given numbers in place of its series. */
  const fires = (
    runbook: string,
    found: { up: number; stalled?: number; wanted?: number; voters?: number },
  ) => {
    const { expr } = alerts.find((alert) => alert.runbook === runbook)!;
    const or = (value: number | undefined) => (value === undefined ? '$1' : String(value));
    const numbers = expr
      .replaceAll(/\(count\(up\{[^}]*\} == 1\) or vector\(0\)\)/g, String(found.up))
      .replaceAll(
        /\(count\(up\{[^}]*\} == 1 unless on \(instance\) binnacle_server_advancing\{[^}]*\} == 0\) or vector\(0\)\)/g,
        String(found.up - (found.stalled ?? 0)),
      )
      .replaceAll(/\(max\(binnacle_wanted\w+\{[^}]*\}\) or vector\((\d)\)\)/g, or(found.wanted))
      .replaceAll(/\(max\(binnacle_cluster\w+\{[^}]*\}\) or vector\((\d)\)\)/g, or(found.voters));
    expect(numbers).toMatch(/^[\d<+/ ()andflor]*$/);
    const terms = numbers.split(' and ').map((one) => one.split(' < ') as [string, string]);
    return terms.every(([left, right]) => {
      const [, half, more] = /^floor\((\d) \/ 2\) \+ (\d)$/.exec(right) ?? [];
      return Number(left) < (half ? Math.floor(Number(half) / 2) + Number(more) : Number(right));
    });
  };

  it('warn before the quorum is gone, whatever the size', () => {
    const safe = (voters: number) =>
      [0, 1, 2, 3, 4, 5, 6, 7].find((up) => !fires('quorum-at-risk', { up, voters }));
    expect([1, 2, 3, 5, 7].map(safe)).toEqual([1, 2, 3, 4, 5]);
  });

  it('count a stalled member as failed, but not as down', () => {
    expect(fires('quorum-at-risk', { up: 3, stalled: 1 })).toBe(true);
    expect(fires('member-down', { up: 3, stalled: 1 })).toBe(false);
  });

  it('use the desired member count, not the one at installation', () => {
    expect(fires('member-down', { up: 3, wanted: 5 })).toBe(true);
    expect(fires('member-down', { up: 1, wanted: 1 })).toBe(false);
    // When no member reports it, the configured count is used.
    expect(fires('member-down', { up: 0 })).toBe(true);
    expect(fires('quorum-at-risk', { up: 0 })).toBe(true);
  });

  it.each([2, 3, 4, 5, 7, 30, 90, 365])(
    'do not fire for %i-day certificates that a daily Job renews',
    async (certificateLifetimeDays) => {
      const config = clusterSchema.parse({ tls: { certificateLifetimeDays } });
      const alert = alertsOf({ ...setup, config }).find(({ needs }) => needs === 'tls')!;
      expect(alert.for).toBe('1h');
      const alertMs = Number(alert.expr.split(' < ')[1]) * 1000 - HOUR_MS;

      const terms = { lifetimeDays: certificateLifetimeDays, now: new Date() };
      const certificate = new X509Certificate((await createAuthority('CN=any', terms)).certificate);
      // The Job may have run just before the renewal was due.
      const renewed = new Date(certificate.validToDate.getTime() - alertMs - 24 * HOUR_MS);
      expect(isDue(certificate, renewed)).toBe(true);
    },
  );
});

describe('the dashboard', () => {
  const panels = dashboard({ namespace: 'shop', name: 'db', uid: 'x' })['panels'] as {
    title: string;
    targets: { expr: string }[];
  }[];

  it('queries only metrics that exist', () => {
    const unknown = panels
      .flatMap(({ targets }) => targets.flatMap(({ expr }) => metricsIn(expr)))
      .filter((name) => !isKnown(name));
    expect(unknown).toEqual([]);
  });

  it('has unique panel titles', () => {
    expect(new Set(panels.map(({ title }) => title)).size).toBe(panels.length);
  });
});
