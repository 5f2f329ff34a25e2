// Repairs a running member. It keeps voting and serving its intact pages until a verified copy is
// on its disk, so it never leaves the cluster for a rebuild that cannot succeed.
import { pause } from '../../../foundation/base/index.ts';
import type { CheckedMember, PeerQueries } from '../deps.ts';
import { Download } from './download.ts';
import { Quarantine } from './quarantine.ts';
import type { Scrubber } from './scrubber.ts';

const RETRY_MS = 2_000;

export class Repair {
  private readonly member: CheckedMember;
  private readonly calls: PeerQueries;
  private readonly scrubber: Scrubber;
  private isRunning = false;
  private isStopped = false;

  constructor(member: CheckedMember, calls: PeerQueries, scrubber: Scrubber) {
    this.member = member;
    this.calls = calls;
    this.scrubber = scrubber;
  }

  stop(): void {
    this.isStopped = true;
  }

  /**
   * Resolves with true once the member must restart to install a copy. Resolves with false if a
   * copy is no longer needed, or if another call is already waiting for one.
   */
  async fetchCopy(): Promise<boolean> {
    if (this.isRunning) return false;
    this.isRunning = true;
    try {
      return await this.retry();
    } finally {
      this.isRunning = false;
    }
  }

  private get isNeeded(): boolean {
    return !this.isStopped && this.scrubber.damage !== undefined;
  }

  private async retry(): Promise<boolean> {
    const { member, calls } = this;
    const { config, world, logger, localId, membership, snapshots } = member;
    const { clusterId } = membership;
    const landmarks = () => member.history.landmarks();
    const download = new Download({ config, world, logger, calls, clusterId, localId, landmarks });
    while (this.isNeeded) {
      const peers = membership.list().filter(({ id }) => id !== localId);
      const urls = peers.flatMap(({ peerUrls }) => peerUrls);
      // Suspend snapshots, so that the log still has the entries after the copy when it is
      // installed.
      const minIndex = await snapshots.suspend();
      const isReady = await download.fromAny(urls, { minIndex, isChosen: false });
      if (isReady && this.isNeeded) return true;
      if (this.isStopped) return false;
      snapshots.resume();
      if (isReady) await world.disk.remove(new Quarantine(world, config).copyPath);
      await pause(world.clock, RETRY_MS);
    }
    return false;
  }
}
