/**
 * Measures the time from exec to the first linearizable read, and the memory in use afterward.
 * Three members start together; the time is that of the slowest, and their memory is summed.
 *
 * Both servers start from a fresh copy of the data that is in the page cache.
 */
import type { Cluster, Sample, Workload } from '../lib/workload.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { imagePeerUrls, putDataImage, type ImageName } from './data-image.ts';
import { runLoad } from './run-load.ts';

/** Lets deferred startup work finish. */
const settleMs = 2_000;

interface Start {
  readonly name: string;
  readonly image: ImageName;
  readonly members?: 1 | 3;
  readonly flags?: readonly string[];
}

const start = ({ name, image, members = 1, flags = [] }: Start): Workload => ({
  name,
  group: 'start',
  members,
  tls: false,
  short: false,
  ownCluster: { flags: ['--quota-backend-bytes', '8589934592', ...flags] },
  prepare: async (cluster) => {
    await cluster.stop();
    if (members > 1) await movePeers(cluster, imagePeerUrls(members));
    await putDataImage(
      image,
      cluster.members.map((member) => member.dataDir),
    );
  },
  run: async (cluster) => startOnce(cluster),
});

export const startWorkloads: readonly Workload[] = [
  start({ name: 'start-1gb', image: 'data-1gb' }),
  start({ name: 'start-1m-keys', image: 'keys-1m' }),
  start({ name: 'start-1m-keys-3m', image: 'keys-1m', members: 3 }),
  start({ name: 'start-wal-100k', image: 'wal-100k', flags: ['--snapshot-count', '10000000'] }),
];

async function movePeers(cluster: Cluster, peerUrls: readonly string[]): Promise<void> {
  const former = cluster.members.splice(0);
  await cluster.describe(former.length, (index) => ({
    ...cluster.placeOf(index),
    clientUrl: former[index]!.clientUrl,
    peerUrl: peerUrls[index] ?? former[index]!.peerUrl,
  }));
}

/** Starts the stopped members. */
export async function startOnce(cluster: Cluster): Promise<Sample> {
  const beganMs = performance.timeOrigin + performance.now();
  for (const member of cluster.members) member.start();
  const first = await Promise.all(
    cluster.endpoints.map((endpoint) => runLoad('first-read', ['--endpoints', endpoint])),
  );
  const respondedMs = Math.max(...first.map(({ extra }) => extra?.['unixMs'] ?? NaN));
  const startMs = respondedMs - beganMs;
  await sleep(settleMs);
  return { operations: 1, seconds: startMs / 1_000, figures: { startMs } };
}
