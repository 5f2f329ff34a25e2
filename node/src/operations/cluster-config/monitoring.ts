// Settings for the Prometheus Operator and Grafana.
import { flag, labels, section, structural, text } from './fields.ts';

const serviceMonitor = section({
  enabled: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Create a ServiceMonitor (requires the Prometheus Operator). Also enables the alerts and the dashboard.',
    ),
  interval: text('a duration, such as 30s')
    .regex(/^\d+(s|m)$/, { error: 'must be a duration in s or m, such as 30s' })
    .default('30s')
    .describe('Scrape interval.'),
  labels: labels()
    .default({})
    .describe('Additional labels, to match the serviceMonitorSelector of your Prometheus.'),
});

const prometheusRule = section({
  enabled: flag()
    .meta(structural)
    .default(true)
    .describe('Create a PrometheusRule with the alerts. Each alert has a runbook.'),
  runbookBase: text('a URL prefix')
    .default('infra/runbooks/')
    .describe(
      'Base URL of a published copy of docs/alerts, such as https://wiki.example.com/binnacle/. Without a URL scheme, alerts give the runbook path instead of a link. The default refers to docs/alerts/.',
    ),
  labels: labels()
    .default({})
    .describe('Additional labels, to match the ruleSelector of your Prometheus.'),
});

const dashboard = section({
  enabled: flag()
    .meta(structural)
    .default(true)
    .describe('Create a dashboard ConfigMap for the Grafana sidecar.'),
  labels: labels()
    .default({})
    .describe("Labels for the Grafana sidecar to select, in addition to grafana_dashboard: '1'."),
});

export const monitoring = section({
  scrapedOtherwise: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Create the alerts and the dashboard without a ServiceMonitor. Use this if you scrape members through annotations or your own PodMonitor.',
    ),
  serviceMonitor: serviceMonitor.prefault({}).describe('Metrics scraping.'),
  prometheusRule: prometheusRule.prefault({}).describe('Alerting rules.'),
  dashboard: dashboard.prefault({}).describe('Grafana dashboard.'),
});
