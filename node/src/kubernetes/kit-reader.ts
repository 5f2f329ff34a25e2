// Reads kit.json. index.ts does not export this file, so that members do not load zod.
import { RecordError, parseJsonRecord } from '../platform/json-record.ts';
import { readTextFile } from '../platform/user-files.ts';
import { kitFile, type KitFile } from './kit-file.ts';

/** The file is missing or invalid. The message names the field. */
export class KitFileError extends Error {
  constructor(path: string, problem: string) {
    super(`${path}: ${problem}`);
    this.name = 'KitFileError';
  }
}

/** A section that is null is not set. */
const SECTIONS = [
  'bootstrap',
  'certManager',
  'provided',
  'trustBundle',
  'claim',
  'secondaryBackup',
];
const withoutNullSections = (key: string, value: unknown): unknown =>
  value === null && SECTIONS.includes(key) ? undefined : value;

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
  try {
    return parseJsonRecord(kitFile, text, withoutNullSections);
  } catch (error) {
    throw error instanceof RecordError ? new KitFileError(path, error.message) : error;
  }
}
