// A command that runs against an installed cluster.

export interface Task {
  /** Part of the Job name; at most 7 characters. */
  readonly title: string;
  /** Arguments for `binnacle`. */
  readonly args: readonly string[];
  /** The CronJob whose pod template is used. Defaults to `backup`. */
  readonly cronJob?: 'backup' | 'reconcile';
  /** A read-only Job is deleted once its log has been read. */
  readonly isReadOnly?: boolean;
  /** The warnings of a confirmed restore plan. Of the plan, only other warnings are printed again. */
  readonly knownWarnings?: readonly string[] | undefined;
}
