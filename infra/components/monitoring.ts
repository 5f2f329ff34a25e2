// The Monitoring component.
import k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { alertsOf } from '../objects/alerts.ts';
import { dashboardConfigMap, prometheusRule, serviceMonitor } from '../objects/monitoring.ts';
import type { ClusterArgs } from './args.ts';
import { withClearNamespace } from './workarounds/connection.ts';
import { DELETE_FIRST, DISPOSABLE } from './workarounds/provider-options.ts';
import { settingsOf } from './settings/index.ts';

const apiVersion = 'monitoring.coreos.com/v1';

/** Arguments for the Monitoring component. */
export interface ClusterMonitoringArgs {
  /** An existing namespace. Default: default. Required if the provider has another namespace. */
  namespace?: pulumi.Input<string>;
  /** The cluster's settings. The `monitoring` section selects what is created. */
  cluster?: ClusterArgs;
}

/** A ServiceMonitor, alerts with runbooks, and a dashboard. */
export class Monitoring extends pulumi.ComponentResource {
  /** Names of the alerts. */
  readonly alerts: pulumi.Output<string[]>;

  constructor(name: string, args: ClusterMonitoringArgs, opts?: pulumi.ComponentResourceOptions) {
    const given = settingsOf(args.cluster, args.namespace);
    super('binnacle:index:Monitoring', name, {}, opts);
    const { config, derive, from, sources } = withClearNamespace(this, given, args.namespace);
    const { monitoring } = config;
    const isScraped = monitoring.serviceMonitor.enabled || monitoring.scrapedOtherwise;
    const child = { parent: this, dependsOn: sources, ...DELETE_FIRST };

    if (monitoring.serviceMonitor.enabled)
      new k8s.apiextensions.CustomResource(
        `${name}-service-monitor`,
        { apiVersion, ...from(serviceMonitor) },
        child,
      );
    if (isScraped && monitoring.prometheusRule.enabled)
      new k8s.apiextensions.CustomResource(
        `${name}-prometheus-rule`,
        { apiVersion, ...from(prometheusRule) },
        child,
      );
    if (isScraped && monitoring.dashboard.enabled)
      new k8s.core.v1.ConfigMap(`${name}-config-map-dashboard`, from(dashboardConfigMap), {
        ...child,
        ...DISPOSABLE,
      });

    this.alerts = derive((known) => alertsOf(known).map(({ alert }) => alert));
    this.registerOutputs({ alerts: this.alerts });
  }
}
