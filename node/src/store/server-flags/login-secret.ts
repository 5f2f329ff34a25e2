// Reads the credentials for the kit's tools from the mounted login Secret. They are needed when
// authentication is enabled without client certificates.
import { join } from 'node:path';
import { codeOf } from '../../foundation/base/thrown.ts';
import { readBinaryFileSync, secretOf } from '../../foundation/platform/user-files.ts';

const DIRECTORY = 'login';

/**
 * Returns undefined if either file is missing.
 * @throws Error if a file is too large or not text
 */
export function readLogin(
  tlsDir: string,
): { readonly user: string; readonly password: string } | undefined {
  const read = (name: string): string => {
    const path = join(tlsDir, DIRECTORY, name);
    return secretOf(readBinaryFileSync(path, 'password'), path).replace(/\r?\n$/, '');
  };
  try {
    return { user: read('username'), password: read('password') };
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return undefined;
  }
}
