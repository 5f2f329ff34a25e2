// Reads kit.json, which installers write to the <name>-config ConfigMap.
import { messageOf } from '../../foundation/base/index.ts';
import type { KitFile } from './kit-types.ts';
import { readTextFile } from '../../foundation/platform/user-files.ts';
import { jobSettings, withJobKeys } from './job-settings.ts';
import { kitFileOf } from './kit-file.ts';

/** The file is missing or invalid. The message names the field. */
export class KitFileError extends Error {
  constructor(path: string, problem: string) {
    super(`${path}: ${problem}`);
    this.name = 'KitFileError';
  }
}

/**
 * The pod's namespace takes precedence, because in a copied namespace the file still names the
 * original.
 * @throws KitFileError
 */
export async function readKitFile(path: string, podNamespace?: string): Promise<KitFile> {
  let text: string;
  try {
    text = await readTextFile(path, 'configuration');
  } catch (error) {
    throw new KitFileError(
      path,
      `cannot be read: ${String(error)}. Is ConfigMap <name>-config mounted?`,
    );
  }
  const kit = parseKitFile(text, path);
  return podNamespace ? { ...kit, namespace: podNamespace } : kit;
}

/**
 * `path` is used in error messages.
 * @throws KitFileError
 */
export function parseKitFile(text: string, path: string): KitFile {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new KitFileError(path, `is not valid JSON: ${messageOf(error)}`);
  }
  const result = jobSettings.safeParse(withJobKeys(value));
  if (result.success) return kitFileOf(result.data);
  const { path: key, message } = result.error.issues[0]!;
  throw new KitFileError(path, key.length > 0 ? `${key.join('.')}: ${message}` : message);
}
