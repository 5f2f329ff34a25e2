// Changes bytes of a database file in place, as a failing disk would.
import { closeSync, openSync, readFileSync, readdirSync, writeSync } from 'node:fs';
import { join } from 'node:path';

const databaseIn = (dataDir: string): string => join(dataDir, 'member/snap/db');

/** Calls `change` for every occurrence of `text`, since free pages may hold old copies. */
function damage(
  dataDir: string,
  text: string,
  change: (at: number) => [position: number, bytes: Uint8Array],
): void {
  const content = readFileSync(databaseIn(dataDir));
  if (!content.includes(text)) throw new Error(`${dataDir} does not contain ${text}`);
  const file = openSync(databaseIn(dataDir), 'r+');
  for (let at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
    const [position, bytes] = change(at);
    writeSync(file, bytes, 0, bytes.length, position);
  }
  closeSync(file);
}

export function replaceText(dataDir: string, text: string, replacement: string): void {
  damage(dataDir, text, (at) => [at, Buffer.from(replacement)]);
}

/** Overwrites the header of the page that contains `text`. */
export function breakPage(dataDir: string, text: string): void {
  damage(dataDir, text, (at) => [at - (at % 4096), new Uint8Array(16).fill(0xff)]);
}

export const databaseHas = (dataDir: string, text: string): boolean =>
  readFileSync(databaseIn(dataDir)).includes(text);

/** The contents of the corrupt databases that rebuilds have kept. */
export function keptDatabases(dataDir: string): Buffer[] {
  const directory = join(dataDir, 'member');
  return readdirSync(directory)
    .filter((name) => name.startsWith('corrupt-'))
    .map((name) => readFileSync(join(directory, name)));
}
