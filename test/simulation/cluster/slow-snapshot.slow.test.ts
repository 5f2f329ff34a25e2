// Two of three members are running, and one installs a snapshot, which takes longer than an
// election timeout for a large database. The leader needs that member's responses to stay leader,
// and its log to commit.
import { expect, test } from 'vitest';
import { pause, present, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { quietCluster } from '../testing/quiet-cluster.ts';
import { Scheduler } from '../world/scheduler.ts';

const INSTALL_MS = 5_000;
const FLAGS = { 'snapshot-count': '8', 'snapshot-catchup-entries': '4' };

/** A leader, a follower that is about to install a snapshot, and a third member that stays down. */
class Story {
  private readonly scheduler = new Scheduler((error) => {
    throw error;
  });
  leader!: Member;
  follower!: Member;

  async begin(): Promise<void> {
    const cluster = quietCluster(this.scheduler, 7, { flags: [FLAGS, FLAGS, FLAGS] });
    for (const host of cluster.hosts) host.start();
    await this.until(() => cluster.processes().every((one) => one.isServing));
    const leading = present(cluster.leader(), 'somebody leads');
    this.leader = present(leading.process?.member, 'the leader runs');
    const [behind, other] = cluster.hosts.filter((host) => host !== leading);
    behind!.kill('process');
    await this.responded(this.put(300)); // more than the leader keeps in memory

    behind!.start();
    await this.until(() => behind!.process?.member !== undefined);
    this.follower = present(behind!.process?.member, 'it runs again');
    const { snapshots, world } = this.follower;
    const install = snapshots.install.bind(snapshots);
    snapshots.install = async (snapshot) => {
      snapshots.isInstalling = true;
      await pause(world.clock, INSTALL_MS);
      await install(snapshot);
    };
    await this.until(() => snapshots.isInstalling);
    other!.kill('process');
  }

  /** Returns a function that counts the completed puts. */
  put(count: number): () => number {
    let responded = 0;
    for (let i = 0; i < count; i++) {
      const put = PutRequest.create({ key: utf8FromText(`key ${i}`) });
      void this.leader.propose({ put }).then(() => responded++);
    }
    return () => count - responded;
  }

  responded(missing: () => number, limitMs?: number): Promise<void> {
    return this.until(() => missing() === 0, limitMs);
  }

  forMs(spanMs: number): Promise<void> {
    return this.scheduler.run(this.scheduler.nowMs + spanMs);
  }

  /** Checks that the follower has caught up and the leader never changed. */
  async end(leaderChanges: number): Promise<void> {
    const { leader, follower } = this;
    await this.until(() => follower.raft().appliedIndex === leader.raft().appliedIndex);
    expect(follower.store.revision).toBe(leader.store.revision);
    expect(leader.isLeader).toBe(true);
    expect(leader.leadership.changes).toBe(leaderChanges);
  }

  private async until(isDone: () => boolean, limitMs = 60_000): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + limitMs, isDone);
    expect(isDone()).toBe(true);
  }
}

test('a leader keeps leading and committing while its only follower installs a snapshot', async () => {
  const story = new Story();
  await story.begin();
  const { changes } = story.leader.leadership;
  await story.responded(story.put(10), 1_000);
  await story.forMs(INSTALL_MS / 2);
  await story.responded(story.put(10), 1_000);
  expect(story.follower.snapshots.isInstalling).toBe(true);
  await story.end(changes);
});

test('entries that the follower cannot buffer meanwhile are resent', async () => {
  const story = new Story();
  await story.begin();
  const { changes } = story.leader.leadership;
  const { snapshots } = story.follower;
  Object.defineProperty(snapshots, 'canAppend', { get: () => !snapshots.isInstalling });
  const missing = story.put(10);
  await story.forMs(INSTALL_MS / 2);
  expect(missing()).toBe(10);
  await story.responded(missing, INSTALL_MS);
  await story.end(changes);
});
