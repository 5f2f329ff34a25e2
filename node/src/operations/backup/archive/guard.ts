// Holds a running archiver to the destination's policy, while its key file and the policy change.
import { durationText, messageOf } from '../../../foundation/base/index.ts';
import { keyIdsOf, type SealingKey } from '../encryption.ts';
import { isBackupError } from '../errors.ts';
import { KEYS, requireKeys } from '../policy/keys.ts';
import { ALLOW_SHORTER } from '../policy/retention.ts';
import { listRule, type Place } from '../policy/rules.ts';
import { applyWindow } from '../policy/window.ts';
import { readKey, type BackupSettings } from '../settings.ts';
import { loadArchive } from './catalog.ts';
import type { ArchivePolicy } from './context.ts';

const KEY_RELOAD_MS = 10_000;
/** Each check of the destination is a request that a cloud bills. */
const POLICY_RELOAD_MS = 60_000;

export class PolicyGuard implements ArchivePolicy {
  /** A new key is used only once the policy has admitted it. */
  key: SealingKey | undefined;
  private readonly place: Place;
  private readonly settings: BackupSettings;
  private readonly wantedWindowMs: number | undefined;
  private inFile: SealingKey | undefined;
  private readAtMs = performance.now();
  private admitted: { keyIds: string; objects: string; atMs: number } | undefined;
  private rejection: { error: Error; atMs: number } | undefined;
  private reportedWindowMs: number | undefined;

  /** @param windowMs undefined if the archiver does not prune */
  constructor(place: Place, settings: BackupSettings, key?: SealingKey, windowMs?: number) {
    this.place = place;
    this.settings = settings;
    this.key = this.inFile = key;
    this.wantedWindowMs = windowMs;
  }

  async admit(): Promise<void> {
    const { place, admitted, rejection } = this;
    const atMs = performance.now();
    if (rejection !== undefined && atMs - rejection.atMs < KEY_RELOAD_MS) throw rejection.error;
    const key = await this.reloaded();
    const keyIds = keyIdsOf(key).join();
    const hasSameKeys = admitted?.keyIds === keyIds;
    if (hasSameKeys && atMs - admitted.atMs < POLICY_RELOAD_MS) return;
    const objects = (await listRule(place, KEYS)).map(({ name }) => name).join();
    if (!hasSameKeys || objects !== admitted.objects) await this.require(key);
    if (admitted === undefined) await this.recordWindow();
    if (key?.id !== this.key?.id) place.note?.(`now encrypting with key ${key?.id}`);
    this.key = key;
    this.admitted = { keyIds, objects, atMs };
  }

  async windowMs(): Promise<number> {
    const { place, wantedWindowMs: wantedMs, settings } = this;
    if (wantedMs === undefined) return 0;
    const windowMs = await applyWindow(place, wantedMs, settings.explicit.includes('window'));
    if (windowMs !== wantedMs && windowMs !== this.reportedWindowMs)
      place.note?.(
        `the destination's policy keeps ${windowMs === 0 ? 'all' : durationText(windowMs)} of the archive, instead of ${durationText(wantedMs)}. To shorten it, set ${ALLOW_SHORTER}`,
      );
    return (this.reportedWindowMs = windowMs);
  }

  private async require(key: SealingKey | undefined): Promise<void> {
    const catalog = await loadArchive(this.place.destination, { budget: 0 });
    try {
      await requireKeys(this.place, catalog, { ...this.settings, key });
    } catch (error) {
      if (isBackupError(error, 'Key')) this.rejection = { error, atMs: performance.now() };
      throw error;
    }
  }

  /** A damaged record stops only the pruning, which reports it. */
  private async recordWindow(): Promise<void> {
    await this.windowMs().catch((error: unknown) => {
      if (!isBackupError(error, 'Damaged')) throw error;
    });
  }

  /** Keeps the previous key while the file cannot be read. */
  private async reloaded(): Promise<SealingKey | undefined> {
    if (performance.now() - this.readAtMs < KEY_RELOAD_MS) return this.inFile;
    this.readAtMs = performance.now();
    try {
      this.inFile = await readKey(this.settings);
    } catch (error) {
      this.place.note?.(`keeping the previous encryption key: ${messageOf(error)}`);
    }
    return this.inFile;
  }
}
