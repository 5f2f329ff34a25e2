// The releases that scenarios start from. run.sh installs the first, or all with --all.
import { execFileSync } from 'node:child_process';
import { repositoryDirectory } from '../../support/paths.ts';

export const RELEASES = {
  '0.9.0': 'b1b43efc',
  /** Too old for a rolling upgrade. */
  '0.7.0': 'bb80ea42',
};
export const LAST_RELEASE = '0.9.0';

export type Version = keyof typeof RELEASES | 'current';

/** The checkout of a version, with its packages installed. */
export const rootOf = (version: Version): string =>
  version === 'current'
    ? repositoryDirectory
    : String(
        execFileSync(`${repositoryDirectory}/test/compat/install.sh`, [RELEASES[version]]),
      ).trim();
