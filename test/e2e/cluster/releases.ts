// The releases that scenarios start from. run.sh installs the first, or all with --all.
import { execFileSync } from 'node:child_process';
import { repositoryDirectory } from '../../support/paths.ts';

export const RELEASES = {
  '0.10.0': '9a22de25',
  /** Too old for a rolling upgrade. */
  '0.9.0': 'b1b43efc',
};
export const LAST_RELEASE = '0.10.0';

export type Version = keyof typeof RELEASES | 'current';

/** The checkout of a version, with its packages installed. */
export const rootOf = (version: Version): string =>
  version === 'current'
    ? repositoryDirectory
    : String(
        execFileSync(`${repositoryDirectory}/test/compat/install.sh`, [RELEASES[version]]),
      ).trim();
