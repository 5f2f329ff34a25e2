// Replaces node/src/tools/console/page-files.ts in the bundle, which contains the console's built
// page.
import { readFile } from 'node:fs/promises';

export const pageFile = (name: string): Promise<Uint8Array> =>
  readFile(new URL(`./binnacle-console-${name}`, import.meta.url));
