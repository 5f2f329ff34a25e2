// Objects for the Prometheus Operator and the Grafana sidecar.
import { createHash } from 'node:crypto';
import { alertsOf, ruleOf } from './alerts.ts';
import { dashboard } from './dashboard.ts';
import { canonicalJson } from './kit-json.ts';
import { metadataOf, namesOf } from './names.ts';
import type { Manifest, Metadata, Relabeling } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

const API_VERSION = 'monitoring.coreos.com/v1';

function labelled(
  setup: ClusterSetup,
  name: string,
  labels: Readonly<Record<string, string>>,
): Metadata {
  const metadata = metadataOf(setup, name);
  return { ...metadata, labels: { ...metadata.labels, ...labels } };
}

/**
 * Scrapes through the headless Service, which includes members that are not ready. The Service is
 * matched by name, because Argo CD can overwrite the `instance` label with the Application name.
 */
export function serviceMonitor(setup: ClusterSetup): Manifest<'ServiceMonitor'> {
  const { interval, labels } = setup.config.monitoring.serviceMonitor;
  const names = namesOf(setup);
  const relabelings: Relabeling[] = [
    { action: 'keep', sourceLabels: ['__meta_kubernetes_service_name'], regex: names.headless },
    { targetLabel: 'job', replacement: setup.config.name },
  ];
  return {
    apiVersion: API_VERSION,
    kind: 'ServiceMonitor',
    metadata: labelled(setup, names.members, labels),
    spec: {
      selector: { matchLabels: { 'app.kubernetes.io/name': 'binnacle' } },
      endpoints: [{ port: 'metrics', path: '/metrics', interval, relabelings }],
    },
  };
}

export function prometheusRule(setup: ClusterSetup): Manifest<'PrometheusRule'> {
  const { labels, runbookBase } = setup.config.monitoring.prometheusRule;
  return {
    apiVersion: API_VERSION,
    kind: 'PrometheusRule',
    metadata: labelled(setup, namesOf(setup).members, labels),
    spec: {
      groups: [
        {
          name: `${setup.namespace}-${setup.config.name}`,
          rules: alertsOf(setup).map((alert) => ruleOf(alert, runbookBase)),
        },
      ],
    },
  };
}

/** The label that the Grafana sidecar selects by default. */
const SIDECAR_LABEL = { grafana_dashboard: '1' };

export function dashboardConfigMap(setup: ClusterSetup): Manifest<'ConfigMap'> {
  const { labels } = setup.config.monitoring.dashboard;
  const { namespace } = setup;
  const { name } = setup.config;
  const place = `${namespace}-${name}`;
  const uid = `binnacle-${createHash('sha256').update(place).digest('hex').slice(0, 12)}`;
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: labelled(setup, namesOf(setup).dashboard, { ...SIDECAR_LABEL, ...labels }),
    // The sidecar writes all ConfigMaps to one directory, so the file name must be unique.
    data: { [`binnacle-${place}.json`]: canonicalJson(dashboard({ namespace, name, uid })) },
  };
}
