// The output of `binnacle version` and `binnacle --version`.
import { BINNACLE_VERSION, ETCD_VERSION } from '../../store/server-flags/version.ts';

/** The first line matches etcd's. */
export function versionText(): string {
  return [
    `etcd Version: ${ETCD_VERSION}`,
    `Binnacle Version: ${BINNACLE_VERSION}`,
    `Node Version: ${process.version}`,
    `OS/Arch: ${process.platform}/${process.arch}`,
    '',
  ].join('\n');
}
