// The command line under test.
import { resolve } from 'node:path';

/** BINNACLE_BIN selects another binary, such as the image's bundle. */
export const BINARY = resolve(
  process.env['BINNACLE_BIN'] ?? resolve(import.meta.dirname, '../../node/bin/binnacle'),
);
