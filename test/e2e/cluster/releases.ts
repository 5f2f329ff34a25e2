// The releases that scenarios start from. run.sh installs every commit that this file names.
import { execFileSync } from 'node:child_process';
import { repositoryDirectory } from '../../support/paths.ts';

export const RELEASES = {
  '0.9.0': 'b1b43efc',
  '0.6.0': '7f4568b3',
  '0.5.0': 'bc138821',
  '0.4.0': '0085d9d5',
};
export const LAST_RELEASE = '0.9.0';

export type Version = keyof typeof RELEASES | 'current';

export const isBefore = (version: Version, other: string): boolean =>
  version !== 'current' && version.localeCompare(other, 'en', { numeric: true }) < 0;

/** The checkout of a version, with its packages installed. */
export const rootOf = (version: Version): string =>
  version === 'current'
    ? repositoryDirectory
    : String(
        execFileSync(`${repositoryDirectory}/test/compat/install.sh`, [RELEASES[version]]),
      ).trim();
