// Disaster recovery: the whole cluster is lost and is restored from a client's snapshot.
import { SILENT_LOGGER, type World } from '../../../node/src/foundation/base/index.ts';
import { ConsistentIndex } from '../../../node/src/store/apply/index.ts';
import { dataPaths } from '../../../node/src/store/server-flags/index.ts';
import {
  placeSnapshot,
  plannedCluster,
  writeRestoredMember,
} from '../../../node/src/store/member-data/index.ts';
import { Backend } from '../../../node/src/store/storage/index.ts';
import { MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import { DATA_DIR, type Host } from '../cluster/host.ts';
import { MachineClock, ProcessClock } from '../world/clock.ts';
import { SimRandom } from '../world/random.ts';
import type { OperatorParts } from './operator.ts';

const RETRY_MS = 300;

type RestoreParts = Pick<OperatorParts, 'client' | 'cluster' | 'scheduler' | 'say' | 'eraBegan'> & {
  readonly observer: Pick<OperatorParts['observer'], 'restored'>;
};

/**
 * Takes a snapshot, discards everything else, and starts a new cluster from it on the same
 * machines.
 * @param earlier the snapshot to use instead
 */
export async function restoreCluster(
  parts: RestoreParts,
  hosts: readonly Host[],
  revisionBump: number,
  earlier?: readonly Uint8Array[],
): Promise<void> {
  const snapshot = earlier ?? (await downloadSnapshot(parts));
  // Writes from here on are lost.
  await parts.scheduler.pause(500);
  for (const host of hosts) {
    host.kill('power');
    host.disk.wipe();
  }
  const initialCluster = hosts.map(({ name }) => `${name}=${peerUrlOf(name)}`).join(',');
  const token = `restored at ${parts.scheduler.nowMs}`;
  let era: Era | undefined;
  for (const host of hosts) {
    era = await writeMember(parts, host, { snapshot, initialCluster, token, revisionBump });
    host.entry = { initialCluster, state: 'existing', token };
    host.staysLearner = false;
  }
  if (era === undefined) return;
  parts.say(`restored from index ${era.index}, revision ${era.revision}`);
  parts.observer.restored(hosts[0]?.name ?? '', era.index, era.term, era.revision);
  parts.eraBegan(era.revision);
  for (const host of hosts) host.start();
}

interface Era {
  /** Index of the last entry in the snapshot. */
  readonly index: number;
  readonly term: number;
  readonly revision: number;
}

interface Restoration {
  readonly snapshot: readonly Uint8Array[];
  readonly initialCluster: string;
  readonly token: string;
  readonly revisionBump: number;
}

export async function downloadSnapshot({
  client,
  cluster,
  scheduler,
}: Pick<RestoreParts, 'client' | 'cluster' | 'scheduler'>): Promise<Uint8Array[]> {
  for (let tries = 0; ; tries++) {
    const serving = cluster.hosts.filter(({ process }) => process?.isServing === true);
    const host = serving[tries % Math.max(1, serving.length)];
    if (host !== undefined) {
      try {
        const stream = client.openStream(host.name, MaintenanceService.snapshot, { request: {} });
        return (await stream.all()).map(({ blob }) => blob);
      } catch {
        // Try the next member.
      }
    }
    await scheduler.pause(RETRY_MS);
  }
}

async function writeMember(
  { scheduler }: RestoreParts,
  host: Host,
  { snapshot, initialCluster, token, revisionBump }: Restoration,
): Promise<Era> {
  const mount = host.disk.mount();
  const machine = new MachineClock(scheduler, 0, 0);
  const clock = new ProcessClock(machine, scheduler, (error) => {
    throw error;
  });
  const world: World = { disk: mount.disk, clock, random: new SimRandom(0) };
  const paths = dataPaths({ dataDir: DATA_DIR, walDir: '' });
  await world.disk.makeDirectory(paths.snapDir);
  await placeSnapshot(world, piecesOf(snapshot), paths.database);
  const position = await positionOf(world, paths.database);
  const plan = {
    name: host.name,
    initialClusterToken: token,
    advertisePeerUrls: [peerUrlOf(host.name)],
  };
  const cluster = plannedCluster(plan, initialCluster);
  const tools = { world, logger: SILENT_LOGGER };
  const revision = await writeRestoredMember(tools, paths, cluster, revisionBump);
  await world.disk.syncDirectory(paths.snapDir);
  mount.end();
  return { ...position, revision };
}

async function positionOf(
  world: World,
  path: string,
): Promise<{ readonly index: number; readonly term: number }> {
  const backend = await Backend.open(world, path, { logger: SILENT_LOGGER });
  const position = new ConsistentIndex();
  position.load(backend.bucket('meta'));
  await backend.close();
  return { index: position.index, term: position.term };
}

async function* piecesOf(snapshot: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* snapshot;
}
