// Recoveries that replace a member's database. Writes continue meanwhile, and one peer is down, so
// each write is acknowledged only because the recovering member has stored it.
import { EMPTY_BYTES, present } from '../../../node/src/foundation/base/index.ts';
import { dataPaths } from '../../../node/src/store/server-flags/index.ts';
import { markerPath } from '../../../node/src/store/integrity/index.ts';
import { usedPages } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import { DATABASE, DATA_DIR, type Host } from '../cluster/host.ts';
import { memberOn } from '../testing/story.ts';
import type { PreparedRecovery, Recovery } from './interrupt.ts';
import { SHORT_LOG, WRITES_BEYOND_LOG, followersOf, growTo, hasCaughtUp } from './members.ts';
import type { Trial } from './trial.ts';

const FLAGS = { ...SHORT_LOG, 'strict-reconfig-check': 'false' };
const PAGE_BYTES = 4096;
/** Writes that are sent when the recovery begins, and when the member serves again. */
const CONCURRENT_WRITES = 3;

function twoFollowers(trial: Trial): { host: Host; laggingPeer: Host } {
  const [host, peer] = followersOf(trial);
  return {
    host: present(host, 'there is a follower'),
    laggingPeer: present(peer, 'there is a second follower'),
  };
}

/** Keeps one write in flight through the leader, `count` times. */
async function writeInTurn(trial: Trial, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const leader = trial.cluster.leader();
    if (leader !== undefined) await trial.write(leader);
  }
}

/** A follower that has missed more than the leader's log starts again. */
export function installSnapshot(members: number): Recovery {
  return {
    members,
    hosts: 3,
    flags: FLAGS,
    replacesCluster: false,
    async prepare(trial) {
      await growTo(trial, 3);
      const { host, laggingPeer } = twoFollowers(trial);
      host.kill('process');
      await trial.fill(WRITES_BEYOND_LOG);
      let hasWritten = false;
      // The peer stays up until then, because the member's stale-disk check needs its report.
      host.onLogged = (message) => {
        if (!message.includes('stale-disk check completed')) return;
        host.onLogged = undefined;
        laggingPeer.kill('process');
        void writeInTurn(trial, CONCURRENT_WRITES).then(() => (hasWritten = true));
      };
      return {
        host,
        laggingPeer,
        begin: () => host.start(),
        isOver: () => hasWritten && hasCaughtUp(trial, host),
        onInterrupted() {
          host.onLogged = undefined;
          hasWritten = true;
        },
      };
    },
  };
}

export function defragment(members: number, role: 'leader' | 'follower'): Recovery {
  return {
    members,
    hosts: members,
    flags: FLAGS,
    replacesCluster: false,
    async prepare(trial) {
      await trial.fill(24);
      const [follower, laggingPeer] = followersOf(trial);
      const host = role === 'leader' ? trial.leader : present(follower, 'there is a follower');
      laggingPeer?.kill('process');
      let isOver = false;
      const end = (): void => void (isOver = true);
      const begin = (): void => {
        const writes = writeInTurn(trial, CONCURRENT_WRITES);
        void Promise.all([memberOn(host).defragment(), writes]).then(end);
      };
      return {
        host,
        ...(laggingPeer && { laggingPeer }),
        begin,
        isOver: () => isOver,
        onInterrupted: end,
      };
    },
  };
}

/** What makes a member replace its database with a peer's. */
const CAUSES = {
  'requested by the operator'(host: Host): void {
    host.kill('process');
    const paths = dataPaths({ dataDir: DATA_DIR, walDir: '' });
    host.disk.setContent(markerPath(paths, 'requested'), EMPTY_BYTES);
  },
  'damaged while stopped'(host: Host): void {
    host.kill('process');
    host.disk.overwrite(DATABASE, 0, new Uint8Array(2 * PAGE_BYTES).fill(1));
  },
  'damaged while running'(host: Host): void {
    const file = host.disk.contentOf(DATABASE);
    const leaves = usedPages(file).filter(({ page, bucket }) => bucket === 'key' && page.isLeaf);
    const value = present(leaves[0], 'the keys have a page').page.value(0);
    host.disk.overwrite(DATABASE, value.byteOffset + value.length - 1, Uint8Array.of(0));
  },
};

export function rebuild(cause: keyof typeof CAUSES): Recovery {
  return {
    members: 3,
    hosts: 3,
    flags: { ...FLAGS, 'data-check': 'true', 'data-check-interval': '4s' },
    replacesCluster: false,
    async prepare(trial): Promise<PreparedRecovery> {
      await trial.fill(24);
      const { host, laggingPeer } = twoFollowers(trial);
      await trial.forMs(100);
      laggingPeer.kill('process');
      await trial.fill(3);
      await trial.forMs(100);
      host.isDamaged = true;
      CAUSES[cause](host);
      // The copy is then ahead of the member's log.
      if (host.process === undefined) {
        laggingPeer.start();
        await trial.fill(3);
      }
      const kept = (): string[] => host.disk.paths().filter((path) => path.includes('/corrupt-'));
      const isRebuilt = (): boolean => kept().length > 0 && !host.disk.has('/rebuilt.db');
      return {
        host,
        laggingPeer,
        begin: () => host.start(),
        isOver: () => hasCaughtUp(trial, host) && isRebuilt(),
        check() {
          if (kept().length !== 1) throw new Error(`keeps ${kept().length} damaged databases`);
        },
      };
    },
  };
}
