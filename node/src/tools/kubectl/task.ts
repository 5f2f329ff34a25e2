// A command that runs against an installed cluster.

export interface Task {
  /** Part of the Job name; at most 7 characters. */
  readonly title: string;
  /** Arguments for `binnacle`. */
  readonly args: readonly string[];
  /** Environment variables that the pod reads from a Secret. A password never goes in `args`. */
  readonly secrets?: Readonly<Record<string, string>> | undefined;
  /** The CronJob whose pod template is used. Defaults to that of the selected destination. */
  readonly cronJob?: 'reconcile';
  /** A read-only Job is deleted once its log has been read. */
  readonly isReadOnly?: boolean;
  /**
   * The warnings of a confirmed restore plan. Of the plan, only other warnings are printed again.
   */
  readonly knownWarnings?: readonly string[] | undefined;
}

/** The end of the CronJob's name. Only the secondary's pod has the secondary's credentials. */
export const cronJobOf = ({ cronJob, args }: Pick<Task, 'cronJob' | 'args'>): string =>
  cronJob ?? (args.includes('--secondary') ? 'secondary' : 'backup');
