// Queries the state of continuous archiving from the members.
import { isDrill } from '../../operations/standby-state/index.ts';
import { ARCHIVE_STATUS_ARGS, archiveStateOf, type ArchiveState } from '../status/index.ts';
import type { Kubectl } from './kubectl.ts';
import { readRole } from './role.ts';
import type { Session } from './session/session.ts';

const PAUSED: ArchiveState = {
  isStarted: undefined,
  isHealthy: true,
  lagMs: undefined,
  summary: 'paused until the cluster is promoted',
};

/**
 * Undefined unless backup.continuous is set.
 * @param session undefined when no member is reachable
 */
export async function gatherArchiveState(
  kubectl: Kubectl,
  cluster: string,
  session: Session | undefined,
): Promise<ArchiveState | undefined> {
  const found = await kubectl.try(['get', 'deployment', `${cluster}-archive`, '-o', 'name']);
  if (found.stdout.trim() === '') return undefined;
  const role = await readRole(kubectl, cluster);
  if (role?.role === 'standby' || isDrill(role)) return PAUSED;
  if (session === undefined) return archiveStateOf('');
  return archiveStateOf((await session.capture(ARCHIVE_STATUS_ARGS)).stdout);
}
