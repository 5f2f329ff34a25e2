// Draws the work that a member does on all of its data.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { KVService, MaintenanceService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { Method } from '../../node/src/foundation/wire/index.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { PASSWORD, ROOT } from '../support/accounts.ts';
import { BINARY } from '../support/binary.ts';
import { CALL_TIMEOUT_MS, callOf } from '../support/paced-client.ts';
import { MIB } from './data.ts';
import { expiry, keyListing, revocation } from './leases.ts';
import type { Plan } from './plan.ts';
import type { Site } from './site.ts';
import type { Task } from './steps.ts';
import { manyUsers } from './users.ts';

const SHA256_BYTES = 32;

type Draw = (random: SimRandom) => Task;

const task = (name: string, run: (site: Site) => Promise<unknown>): Task => ({
  name,
  prepare: ({ site }) => Promise.resolve(() => run(site)),
});

async function compact(site: Site, physical: boolean): Promise<void> {
  const { header } = await site.call(KVService.put, { key: Buffer.from('marker') });
  await site.call(KVService.compact, { revision: header!.revision, physical });
}

/** Unless it is physical, it continues during the tasks that follow. */
export const compaction: Draw = (random) => {
  const physical = random.chance(0.3);
  return task(physical ? 'physical compaction' : 'compaction', (site) => compact(site, physical));
};

/** docs/tasks/disk-space.md#automatic-defragmentation */
const automaticDefragmentation: Draw = () =>
  task('compaction with automatic defragmentation', async (site) => {
    await compact(site, true);
    const isDone = async (): Promise<boolean> => {
      const { dbSize, dbSizeInUse } = await site.call(MaintenanceService.status);
      const isDue = dbSize - dbSizeInUse >= Math.max(dbSize / 2, 128 * MIB);
      const hasStarted = (await site.highest('binnacle_auto_defragmentations_total')) > 0;
      return hasStarted ? (await site.highest('etcd_disk_defrag_inflight')) === 0 : !isDue;
    };
    await eventually('an automatic defragmentation', isDone, CALL_TIMEOUT_MS);
  });

const onEveryMember = <Req>(name: string, method: Method<Req, unknown>): Task =>
  task(name, (site) => Promise.all(site.cluster.members.map((one) => site.call(method, {}, one))));

const defragmentation: Draw = () => onEveryMember('defragmentation', MaintenanceService.defragment);
const hash: Draw = () => onEveryMember('Hash', MaintenanceService.hash);
const hashKV: Draw = () => onEveryMember('HashKV', MaintenanceService.hashKV);

const snapshot: Draw = (random) => {
  const downloads = random.pick([1, 2]);
  const download = async (site: Site): Promise<void> => {
    using client = site.connect();
    let [receivedBytes, announcedBytes] = [0, 0];
    for await (const response of client.responses(callOf(MaintenanceService.snapshot, {}))) {
      receivedBytes += (response['blob'] as Uint8Array).length;
      announcedBytes ||= receivedBytes + Number(response['remainingBytes']);
    }
    if (receivedBytes !== announcedBytes + SHA256_BYTES)
      throw new Error(`received ${receivedBytes} bytes of a snapshot of ${announcedBytes}`);
  };
  return task(`${downloads} × Snapshot`, (site) =>
    Promise.all(Array.from({ length: downloads }, () => download(site))),
  );
};

/** The archiver takes a base backup, and then follows the log. It runs outside the cgroups. */
const archiving: Draw = () =>
  task('archiving', async (site) => {
    const { directory, endpoints } = site.cluster;
    const args = ['archive', join(directory, 'archive'), '--skip-verify', '--interval=200ms'];
    if (site.plan.features.includes('auth')) args.push(`--user=${ROOT}:${PASSWORD}`);
    const archiver = spawn(BINARY, [...args, `--endpoints=${endpoints.join(',')}`], {
      stdio: ['ignore', 'ignore', 'pipe'],
      signal: site.ended,
      killSignal: 'SIGKILL',
    });
    const exit = Promise.all([text(archiver.stderr), once(archiver, 'exit')]).then(([log]) => {
      throw new Error(`the archiver exited: ${log.slice(-500)}`);
    });
    const passes = async (seconds: number): Promise<number> => {
      const latest = () => site.highest('binnacle_archive_last_archived_timestamp_seconds');
      await eventually('the archive', async () => (await latest()) > seconds, CALL_TIMEOUT_MS);
      return Date.now() / 1000;
    };
    await Promise.race([exit, passes(0).then(passes)]);
    archiver.kill('SIGKILL');
  });

/** A task that reads the whole database and adds nothing to it. */
export const drawScan: Draw = (random) =>
  random.pick([defragmentation, hash, hashKV, snapshot])(random);

/** Every seed has the two tasks that rewrite the database, and some of the others. */
export function drawTasks(random: SimRandom, { features }: Plan): Task[] {
  const draws = [
    features.includes('auto-defragment') ? automaticDefragmentation : compaction,
    defragmentation,
    random.pick([hash, hashKV, snapshot, archiving]),
    random.pick([keyListing, keyListing, revocation, expiry]),
    ...(features.includes('auth') ? [manyUsers] : []),
  ];
  return random.shuffled(draws).map((draw) => draw(random));
}
