// What a restore of the whole cluster changes in the database that it has built. It is done once, so
// that all members get the same data, whatever version they run.
import { AuthRecords } from '../../../store/auth/index.ts';
import { retireLeases } from '../../../store/lease/index.ts';
import { keepEpoch } from '../../../store/member-data/index.ts';
import { tool, withBackend } from '../offline/world.ts';
import type { AuthSummary } from '../point-in-time/restored-state.ts';
import { restoreAccess, type TargetAccess } from './restored-access.ts';

/**
 * @param epoch that of the running cluster
 * @throws Error if nobody could log in
 */
export function editDatabase(
  database: string,
  access: TargetAccess,
  epoch = 0,
): Promise<AuthSummary> {
  return withBackend(tool(), database, (backend) => {
    retireLeases(backend);
    keepEpoch(backend.bucket('meta'), epoch);
    return restoreAccess(new AuthRecords(backend), access);
  });
}
