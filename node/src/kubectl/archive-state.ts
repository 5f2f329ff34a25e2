// Queries the state of continuous archiving in a member pod.
import { ARCHIVE_STATUS_ARGS, archiveStateOf, type ArchiveState } from '../status/archive-state.ts';
import type { Kubectl } from './kubectl.ts';

/**
 * Undefined unless backup.continuous is set.
 * @param pod undefined when no member is reachable
 */
export async function gatherArchiveState(
  kubectl: Kubectl,
  cluster: string,
  pod: string | undefined,
): Promise<ArchiveState | undefined> {
  const found = await kubectl.try(['get', 'deployment', `${cluster}-archive`, '-o', 'name']);
  if (found.stdout.trim() === '') return undefined;
  if (pod === undefined) return archiveStateOf('');
  return archiveStateOf((await kubectl.tryInPod(pod, ARCHIVE_STATUS_ARGS)).stdout);
}
