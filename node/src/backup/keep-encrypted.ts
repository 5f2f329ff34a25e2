// A forgotten key must not put the whole store in plain text where it used to be encrypted.
import { BackupError } from './errors.ts';
import type { Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';

/**
 * For a command that has no key. Only the newest backup counts, so the choice is made once.
 * @param backups newest first
 * @throws BackupError Key
 */
export function rejectIfEncrypted(backups: readonly Manifest[], owner: Owner, label: string): void {
  const last = backups.find((one) => isOwnedBy(one, owner));
  if (!last?.encryption) return;
  throw new BackupError(
    'Key',
    `cannot write to ${label} without a key: the last backup, ${last.name}, is encrypted with key ${last.encryption.keyId}. Specify --encryption-key-file, or stop encrypting with --allow-unencrypted`,
  );
}
