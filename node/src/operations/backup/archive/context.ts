// What the parts of an archiver share. Time, randomness, the cluster and the destination are
// injected, so that the simulation can run it.
import { present, type Clock, type Random } from '../../../foundation/base/index.ts';
import type { ArchiveReportResponse } from '../../../foundation/wire/gen/archive.ts';
import type { Destination } from '../destinations/destination.ts';
import type { SealingKey } from '../encryption.ts';
import { BackupError } from '../errors.ts';
import type { Manifest } from '../manifest.ts';
import type { Owner } from '../owner.ts';
import type { Point } from './names.ts';
import { pointOf } from './segment.ts';
import type { ClusterSource } from './source.ts';

export interface ArchiveSettings {
  /** The time between uploads. */
  readonly intervalMs: number;
  /** Every point of this period stays restorable; 0 keeps everything. */
  readonly windowMs: number;
  /** A new base backup is taken after this time, or after this many entries. */
  readonly baseIntervalMs: number;
  readonly baseEntries: number;
  /** How long members keep archiving on without a report. */
  readonly holdMs: number;
  /**
   * Checks read objects again although their size and time are unchanged. A bucket protects them
   * with its own checksums.
   */
  readonly rereads?: boolean;
  /** A standby's token. The cluster steps down for it as soon as its archive is current. */
  readonly stepDownFor?: string | undefined;
  /** How many small segments are merged into one. */
  readonly mergeCount: number;
}

/** The policy that the destination has for the cluster. */
export interface ArchivePolicy {
  /**
   * Called before anything is written.
   * @throws BackupError Key if the archiver's keys would loosen the policy
   */
  admit(): Promise<void>;
  /** Replaces that of the settings when the archive is pruned. */
  windowMs(): Promise<number>;
}

export interface ArchiveContext {
  /** Without one, the settings apply as they are. */
  readonly policy?: ArchivePolicy;
  readonly settings: ArchiveSettings;
  readonly owner: Owner;
  readonly clock: Clock;
  readonly random: Random;
  readonly source: ClusterSource;
  readonly destination: Destination;
  /** Called for each upload, so that a rotated key takes effect. */
  readonly key: () => Promise<SealingKey | undefined>;
  /** Saves an ordinary backup of one of these members. */
  readonly save: (memberIds: readonly string[], isRepair: boolean) => Promise<Manifest>;
  /**
   * Undefined: base backups are not verified.
   * @throws BackupError Damaged
   */
  readonly verify: ((backup: Manifest) => Promise<unknown>) | undefined;
  readonly note: (line: string) => void;
}

/** The timestamp entry that a report asked for. */
export function pointIn({ timestamp }: ArchiveReportResponse): Point {
  if (timestamp === undefined) throw new BackupError('Source', 'archiving was turned off');
  return present(pointOf(timestamp), 'the leader returns a timestamp entry');
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
