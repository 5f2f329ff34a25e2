// The form of an alert, and the values that differ between clusters.

export interface Alert {
  readonly alert: string;
  /** File name in docs/alerts, without the extension. */
  readonly runbook: string;
  readonly severity: 'warning' | 'critical';
  readonly for: string;
  readonly expr: string;
  readonly summary: string;
  /** The alert exists only when this feature is enabled. */
  readonly needs?: 'tls' | 'backup' | 'secondary' | 'archive' | 'standby';
}

/** Per-cluster values. Numbers are strings too, so that the chart can pass placeholders. */
export interface AlertParams {
  readonly namespace: string;
  readonly name: string;
  /**
   * The configured count, used as a fallback. Members export the current count, which reflects
   * `kubectl scale`.
   */
  readonly members: string;
  readonly backupHours: string;
  readonly backupSeconds: string;
  readonly secondaryHours: string;
  readonly secondarySeconds: string;
  /** The remaining certificate lifetime that indicates a failed renewal. */
  readonly certificateSeconds: string;
}

/** The label selector for this cluster's series. */
export function selector({ namespace, name }: AlertParams): string {
  return `{namespace="${namespace}",job="${name}"}`;
}
