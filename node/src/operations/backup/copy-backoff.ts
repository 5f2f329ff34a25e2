// Keeps retries from uploading the database again and again. It counts what is at the destination,
// so it also holds when the retry is a new process, as after a crash.
import { backoffDelayMs } from '../../foundation/base/pause.ts';
import type { Catalog } from './catalog.ts';
import { backupOf, startedAtMs, type Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { isAhead } from './retention.ts';

const FREE_COPIES = 2;
const FIRST_DELAY_MS = 15 * 60_000;
/** Shorter than the default schedule, so that every scheduled run makes an attempt. */
const LONGEST_DELAY_MS = 4 * 3_600_000;

/**
 * Why the next copy has to wait, if it does.
 * @param verifies whether an unverified backup counts as a failure
 */
export function copyDelay(
  { backups, orphans }: Pick<Catalog, 'backups' | 'orphans'>,
  owner: Owner,
  reason: 'archive' | 'scheduled',
  { verifies = false, now = new Date() } = {},
): string | undefined {
  const isUsable = ({ failed, verified, archive }: Manifest): boolean =>
    failed === null &&
    (reason === 'archive' ? archive !== undefined : verified !== null || !verifies);
  const own = backups
    .filter((one) => one.reason === reason && isOwnedBy(one, owner) && !isAhead(one, now))
    .sort((a, b) => b.savedAt.localeCompare(a.savedAt));
  const good = own.find((one) => isUsable(one) && !one.isRepair);
  const since = good ? own.slice(0, own.indexOf(good)) : own;
  const timesMs = [
    ...since.map(({ savedAt }) => Date.parse(savedAt)),
    ...orphans
      .filter(({ name }) => backupOf(name)?.amendment === undefined)
      .map(({ name }) => startedAtMs(name))
      .filter((ms) => ms > (good ? Date.parse(good.savedAt) : 0) && ms <= now.getTime()),
  ];
  // A copy that turned out usable counts half, because the next fault may be a different one.
  const excess = Math.floor(timesMs.length - since.filter(isUsable).length / 2) - FREE_COPIES;
  const dueMs = Math.max(...timesMs) + backoffDelayMs(excess, FIRST_DELAY_MS, LONGEST_DELAY_MS);
  if (excess < 0 || dueMs <= now.getTime()) return undefined;
  const cause = since[0]?.failed?.reason ?? 'see the earlier errors in the log';
  return `the last ${timesMs.length} copies of the database did not result in a lasting backup (${cause}), so the next one waits until ${new Date(dueMs).toISOString()}`;
}
