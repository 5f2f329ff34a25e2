// Objects for the Prometheus Operator and the Grafana sidecar.
import { createHash } from 'node:crypto';
import { alertsOf, ruleOf } from './alerts.ts';
import { dashboard } from './dashboard.ts';
import { canonicalJson } from './kit-json.ts';
import { metadataOf, namesOf } from './names.ts';
import type { Manifest, Metadata, Relabeling } from './manifest.ts';
import type { Kit } from './types.ts';

const API_VERSION = 'monitoring.coreos.com/v1';

function labelled(kit: Kit, name: string, labels: Readonly<Record<string, string>>): Metadata {
  const metadata = metadataOf(kit, name);
  return { ...metadata, labels: { ...metadata.labels, ...labels } };
}

/**
 * Scrapes through the headless Service, which includes members that are not ready. The Service is
 * matched by name, because Argo CD can overwrite the `instance` label with the Application name.
 */
export function serviceMonitor(kit: Kit): Manifest<'ServiceMonitor'> {
  const { interval, labels } = kit.config.monitoring.serviceMonitor;
  const names = namesOf(kit);
  const relabelings: Relabeling[] = [
    { action: 'keep', sourceLabels: ['__meta_kubernetes_service_name'], regex: names.headless },
    { targetLabel: 'job', replacement: kit.config.name },
  ];
  return {
    apiVersion: API_VERSION,
    kind: 'ServiceMonitor',
    metadata: labelled(kit, names.members, labels),
    spec: {
      selector: { matchLabels: { 'app.kubernetes.io/name': 'binnacle' } },
      endpoints: [{ port: 'metrics', path: '/metrics', interval, relabelings }],
    },
  };
}

export function prometheusRule(kit: Kit): Manifest<'PrometheusRule'> {
  const { labels, runbookBase } = kit.config.monitoring.prometheusRule;
  return {
    apiVersion: API_VERSION,
    kind: 'PrometheusRule',
    metadata: labelled(kit, namesOf(kit).members, labels),
    spec: {
      groups: [
        {
          name: `${kit.namespace}-${kit.config.name}`,
          rules: alertsOf(kit).map((alert) => ruleOf(alert, runbookBase)),
        },
      ],
    },
  };
}

/** The label that the Grafana sidecar selects by default. */
const SIDECAR_LABEL = { grafana_dashboard: '1' };

export function dashboardConfigMap(kit: Kit): Manifest<'ConfigMap'> {
  const { labels } = kit.config.monitoring.dashboard;
  const { namespace } = kit;
  const { name } = kit.config;
  const place = `${namespace}-${name}`;
  const uid = `binnacle-${createHash('sha256').update(place).digest('hex').slice(0, 12)}`;
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: labelled(kit, namesOf(kit).dashboard, { ...SIDECAR_LABEL, ...labels }),
    // The sidecar writes all ConfigMaps to one directory, so the file name must be unique.
    data: { [`binnacle-${place}.json`]: canonicalJson(dashboard({ namespace, name, uid })) },
  };
}
