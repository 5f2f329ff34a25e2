// Flags and helpers shared by the commands that read the archive.
import type {
  ArchiveSource,
  Destination,
  Owner,
  SealingKey,
} from '../../../operations/backup/index.ts';
import type { KeySelection } from '../../../operations/recovery/index.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import { ownerOfText } from '../../../operations/backup/owner.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { counter, note } from '../../terminal/progress.ts';
import { quoted } from '../ctl/quoted.ts';

/** An RFC 1123 label. */
const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** @throws UsageError */
export function selectionOf(flags: Flags): KeySelection {
  const prefixes = flags.all('prefix');
  const namespaces = flags.all('kubernetes-namespace');
  // An unset shell variable must not select every key.
  if (prefixes.includes('')) throw new UsageError('--prefix is empty: specify a prefix');
  const invalid = namespaces.find((name) => !NAMESPACE.test(name));
  if (invalid !== undefined)
    throw new UsageError(`--kubernetes-namespace ${quoted(invalid)} is not a valid namespace name`);
  if (namespaces.length + prefixes.length === 0)
    rejectFlags(flags, ['kubernetes-prefix'], 'without --kubernetes-namespace');
  return { prefixes, namespaces, kubernetesPrefix: flags.text('kubernetes-prefix') };
}

export function timelineOf(flags: Flags): string | undefined {
  return nonEmpty(flags, 'timeline');
}

export function sourceOwnerOf(flags: Flags): Owner | undefined {
  const text = nonEmpty(flags, 'source-cluster');
  return text === undefined ? undefined : ownerOfText(text);
}

function nonEmpty(flags: Flags, name: string): string | undefined {
  if (!flags.isGiven(name)) return undefined;
  if (flags.text(name) === '')
    throw new UsageError(`--${name} is empty: specify a value, or omit it`);
  return flags.text(name);
}

export function archiveSource(
  destination: Destination,
  key: SealingKey | undefined,
  allowUnverified = false,
): ArchiveSource {
  // On a terminal, the destination shows its own progress.
  const onDownload = process.stderr.isTTY ? undefined : counter('downloaded bytes');
  const onProgress = counter('replayed entries');
  return { destination, key, allowUnverified, note, onDownload, onProgress };
}

/** A key or name as it is, or quoted if it contains spaces or anything that is not printable. */
export function displayed(text: string | Uint8Array): string {
  const inQuotes = quoted(text);
  return /^"[^\\ ]+"$/.test(inQuotes) ? inQuotes.slice(1, -1) : inQuotes;
}
