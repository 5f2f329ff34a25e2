// Decrypts the file of a backup without its manifest, which would name the key.
import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { keyIdsOf, open, type SealingKey } from '../../backup/encryption.ts';
import { isBackupError } from '../../backup/errors.ts';
import { backupOf } from '../../backup/manifest.ts';

const NAME_ADVICE =
  'The encryption covers the name of the backup, so the file must have its original name';

/**
 * @returns in `head`, the start of the content
 * @throws Error if no key fits
 */
export async function sealedFile(path: string, keys: SealingKey) {
  const { name } = backupOf(basename(path)) ?? {};
  if (name === undefined) throw new Error(NAME_ADVICE);
  for (const key of [keys, ...(keys.previous ?? [])]) {
    const decrypt = (content: AsyncIterable<Uint8Array>) => open(content, key, name);
    try {
      for await (const head of decrypt(createReadStream(path)))
        return { open: decrypt, head: Buffer.from(head) };
    } catch (error) {
      if (!isBackupError(error, 'Damaged')) throw error;
    }
  }
  throw new Error(
    `none of the keys ${keyIdsOf(keys).join(', ')} decrypts it. Add the key that it was saved with. ${NAME_ADVICE}`,
  );
}
