// Third-party programs that tests run against, built by test/conformance/build-oracles.sh.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDirectory } from './paths.ts';

/** Returns the program's path, or undefined if it has not been built. */
export function oracle(name: string): string | undefined {
  const path = join(cacheDirectory, 'bin', name);
  return existsSync(path) ? path : undefined;
}
