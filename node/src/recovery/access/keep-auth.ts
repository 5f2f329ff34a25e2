// Finds out whether authentication is enabled now, so that a restore to a point before
// `auth enable` does not open the cluster to everybody.
import { dateMsOf } from '../../backup/dates.ts';
import { mostCurrent, originOf } from '../../backup/identify.ts';
import { isOwnedBy, surveyMembers, type Catalog } from '../../backup/index.ts';
import { Lineages, identityOf } from '../../backup/lineage.ts';
import { openClient, type ClusterAccess } from '../../cluster-access/access.ts';
import type { RestorePoint } from '../point-in-time/restore-point.ts';
import { currentAccessOf } from './current-access.ts';

/**
 * A member of 0.9 reports this only with a quorum. Without one, credentials count as
 * a sign that it is enabled.
 * @throws BackupError Source; the errors of the client
 */
export async function isAuthEnabled(access: ClusterAccess): Promise<boolean> {
  using client = openClient(access);
  const origin = await originOf(client, mostCurrent(await surveyMembers(client)));
  const reported = origin?.isAuthEnabled ?? (await currentAccessOf(access))?.isEnabled;
  return reported ?? (access.login ?? access.tls?.client.certFile) !== undefined;
}

/** For a cluster that is gone: whether its last backup, if that is after the point, had it enabled. */
export function wasAuthEnabledSince(catalog: Catalog, { backup, log }: RestorePoint): boolean {
  const lineages = new Lineages(catalog, backup.cluster, identityOf(backup));
  const own = lineages.narrowed(catalog, lineages.lineageOf(lineages.running!));
  const last = own.backups.find((one) => isOwnedBy(one, backup.cluster) && one.lineage);
  if (last?.isAuthEnabled !== true || last.name === backup.name) return false;
  return dateMsOf(catalog, last) > (log?.end.timeMs ?? dateMsOf(catalog, backup));
}
