// Turns bootstrap.from into flags of `binnacle restore`.
import { ownerText, type Owner } from '../../backup/index.ts';
import type { BootstrapPoint } from '../../cluster-config/index.ts';
import { claimBootstrap } from '../index.ts';

export interface BackupLocation {
  readonly url: string;
  /** '' without encryption. */
  readonly keyFile: string;
}

export interface BootstrapSettings {
  readonly from: BackupLocation & BootstrapPoint;
  readonly owner: Owner;
  /** Where the cluster writes its own backups. */
  readonly own: BackupLocation | undefined;
}

export interface BootstrapSource {
  /** Flags of `binnacle restore` that select it. */
  readonly flags: readonly string[];
  /** Set when the cluster's own latest backup replaces bootstrap.from; explains why. */
  readonly override?: string;
}

const SELECTORS = ['name', 'time', 'revision', 'timeline'] as const;

/**
 * Records at the cluster's own destination that bootstrap.from is being applied.
 * @throws BackupError Destination
 */
export async function bootstrapSource(
  { from, owner, own }: BootstrapSettings,
  now = new Date(),
): Promise<BootstrapSource> {
  const unverified = from.allowUnverified ? ['--allow-unverified'] : [];
  const selectors = SELECTORS.flatMap((key) => (from[key] ? [`--${key}=${from[key]}`] : []));
  const selection = [...locationFlags(from.url, from.cluster), ...selectors];
  const configured = { flags: [...selection, ...keyFlags(from, own), ...unverified] };
  if (own === undefined) return configured;
  const latest = locationFlags(own.url, ownerText(owner));
  if (selection.join() === latest.join()) return configured;
  const isClone = from.url !== own.url || ![ownerText(owner), ''].includes(from.cluster);
  const override = await claimBootstrap({ owner, ownUrl: own.url, selection, isClone }, now);
  if (override === undefined) return configured;
  return { flags: [...latest, ...keyFlags(own), ...unverified], override };
}

function locationFlags(url: string, cluster: string): string[] {
  return [`--from=${url}`, ...(cluster === '' ? [] : [`--source-cluster=${cluster}`])];
}

function keyFlags(...locations: readonly (BackupLocation | undefined)[]): string[] {
  const files = new Set(locations.flatMap((location) => location?.keyFile || []));
  return [...files].map((file) => `--encryption-key-file=${file}`);
}
