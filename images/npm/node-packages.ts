// Pins the Node.js binary that an installed package downloads to the lock file's version and
// checksum.
import { writeFileSync } from 'node:fs';
import { allLockedNodes } from '../node-binary.ts';
import { NODE_PACKAGES } from './paths.ts';

/** One line for each platform: name, version and integrity. */
export function writeNodePackages(): void {
  const lines = allLockedNodes().map(
    ({ name, version, integrity }) => `${name} ${version} ${integrity}\n`,
  );
  writeFileSync(NODE_PACKAGES, lines.join(''));
}
