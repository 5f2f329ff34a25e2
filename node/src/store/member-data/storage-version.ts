// The storage version records which etcd release the database is compatible with. It follows the
// cluster version: upgrades apply immediately, and downgrades apply once no entry from the newer
// release can be replayed.
import { clusterVersionOf, compareVersions } from '../../foundation/base/versions.ts';
import type { Logger } from '../../foundation/base/index.ts';
import { type Membership, readStorageVersion, writeStorageVersion } from '../apply/index.ts';
import type { Bucket } from '../storage/index.ts';
import { ETCD_VERSION } from '../server-flags/index.ts';

/** Older versions of etcd have no storage version. */
const FIRST_STORAGE_VERSION = '3.6.0';

export class StorageVersion {
  /**
   * Set after a downgrade. The older release would crash on an entry from this one, so a snapshot
   * must be taken that leaves none to replay.
   */
  wantsSnapshot: boolean;
  private readonly meta: () => Bucket;
  private readonly membership: Membership;
  private readonly logger: Logger;

  constructor(meta: () => Bucket, membership: Membership, logger: Logger) {
    this.meta = meta;
    this.membership = membership;
    this.logger = logger;
    this.wantsSnapshot = this.isNewerThan(membership.clusterVersion);
  }

  follow(clusterVersion: string): void {
    this.wantsSnapshot = this.isNewerThan(clusterVersion);
    if (!this.wantsSnapshot) this.write(clusterVersion);
  }

  /** Call after saving a snapshot that started while `wantsSnapshot` was true. */
  snapshotSaved(): void {
    const { clusterVersion } = this.membership;
    if (!this.wantsSnapshot || clusterVersion === undefined) return;
    this.wantsSnapshot = false;
    this.write(clusterVersion);
    // etcd's documented downgrade procedure waits for this exact text.
    this.logger.info('The server is ready to downgrade', {
      'target-version': clusterVersion,
      'server-version': ETCD_VERSION,
    });
  }

  private isNewerThan(clusterVersion: string | undefined): boolean {
    const version = readStorageVersion(this.meta());
    return (
      version !== '' && clusterVersion !== undefined && compareVersions(version, clusterVersion) > 0
    );
  }

  private write(clusterVersion: string): void {
    const meta = this.meta();
    const hasField = compareVersions(clusterVersion, FIRST_STORAGE_VERSION) >= 0;
    const version = hasField ? clusterVersionOf(clusterVersion) : '';
    if (readStorageVersion(meta) !== version) writeStorageVersion(meta, version);
  }
}
