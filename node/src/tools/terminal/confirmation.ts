// Confirms a change of data by the cluster's name, so that it cannot go to the wrong cluster.
import { UsageError } from './errors.ts';
import { textFlag } from './flags.ts';
import { promptLine } from './password.ts';

export const YES = textFlag(
  'yes',
  '',
  'Skip the confirmation prompt. The value must be the cluster name.',
);

/** @throws UsageError if --yes names another cluster */
export function checkYes(cluster: string, yes: string): void {
  if (yes !== '' && yes !== cluster)
    throw new UsageError(
      `--yes=${yes} does not match the cluster name ${cluster}; nothing was changed`,
    );
}

/**
 * @param action a verb, such as `restore`
 * @throws UsageError if there is no terminal, or --yes names another cluster
 */
export async function isConfirmed(cluster: string, yes: string, action: string): Promise<boolean> {
  checkYes(cluster, yes);
  if (yes !== '') return true;
  const typed = await promptLine(`Type the cluster name (${cluster}) to ${action}: `);
  if (typed !== undefined) return typed === cluster;
  throw new UsageError(
    `cannot prompt for confirmation without a terminal: confirm with --yes=${cluster}`,
  );
}
