// The scenario `background`: the members run their own tasks, alone and two at a time, while
// clients write.
import { setTimeout as sleep } from 'node:timers/promises';
import { KVService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { callOf } from '../support/paced-client.ts';
import { entriesOf, putAll } from './bulk.ts';
import { LARGE_BYTES, MIB, NAME, keyOf, valueOf } from './data.ts';
import type { Plan } from './plan.ts';
import type { Site } from './site.ts';
import { alongside, type Steps } from './steps.ts';
import { drawTasks } from './tasks.ts';

/** These bound a seed's duration. They are for all members together. */
const MOST_KEYS = 600_000;
const MOST_REVISIONS = 3_000_000;
const STORED_BYTES = 600 * MIB;
const WRITTEN_BYTES_PER_STEP = 300 * MIB;
/** Of what docs/reference/memory.md allows. The tasks and the writers need the rest. */
const SIZING_SHARE = 0.8;

export async function runBackground(steps: Steps, random: SimRandom): Promise<void> {
  const { site } = steps;
  const { keys, versions, keyBytes, valueBytes } = drawData(random, site.plan);
  const kind = { name: String(NAME), keyBytes, valueBytes, lease: 0n };
  const title = `${keys} keys of ${keyBytes} bytes with ${versions} values of ${valueBytes} bytes`;
  await steps.run(title, async () => {
    using client = site.connect();
    await putAll(client, entriesOf(kind, keys), versions);
  });
  for (const tasks = drawTasks(random.fork('tasks'), site.plan); tasks.length > 0;) {
    const group = tasks.splice(0, random.pick([1, 2, 2]));
    const writers = random.pick([1, 8]);
    const writtenBytes = random.pick([100, 100, 10_000, LARGE_BYTES]);
    const names = group.map(({ name }) => name).join(' and ');
    await steps.round(`${names} under ${writers} × ${writtenBytes} bytes`, random, async () => {
      const starts = await Promise.all(group.map((task) => task.prepare(steps)));
      const all = Promise.all(starts.map((start) => start()));
      await alongside(all, (isOver) => write(site, writers, writtenBytes, isOver));
    });
  }
  await steps.expectKeys(kind.name, keys);
}

function drawData(random: SimRandom, { limitBytes, members, features }: Plan) {
  const small = random.pick([10, 150]);
  const [keyBytes, valueBytes, versions] = random.pick([
    [20, small, random.between(500, 5000)],
    [20, small, random.between(5, 500)],
    [random.pick([20, 100]), small, 1],
    [random.pick([1000, 30_000, LARGE_BYTES]), small, random.pick([1, 8])],
    [20, random.pick([5000, 100_000, LARGE_BYTES]), random.pick([1, 3, 50])],
  ] as const);
  // Short runs let more combinations run in the same time. Auditing slows every put.
  const isShort = random.pick([false, true]) || features.includes('audit');
  const workShare = (isShort ? 1 / 3 : 1) / members;
  const keys = Math.min(
    (SIZING_SHARE * (limitBytes - 256 * MIB)) / (260 + 3 * keyBytes + 70 * versions),
    MOST_KEYS * workShare,
    (MOST_REVISIONS * workShare) / versions,
    (STORED_BYTES * workShare) / versions / (keyBytes + valueBytes),
  );
  return { keys: Math.ceil(keys), versions, keyBytes, valueBytes };
}

/** Each writer overwrites its key. The values are small once enough has been written. */
async function write(site: Site, writers: number, valueBytes: number, isOver: () => boolean) {
  using client = site.connect();
  let leftBytes = WRITTEN_BYTES_PER_STEP / site.plan.members;
  const work = async (_: unknown, at: number): Promise<void> => {
    for (const key = keyOf('writer', at, 20); !isOver(); await sleep(5)) {
      leftBytes -= valueBytes;
      const value = valueOf(leftBytes > 0 ? valueBytes : 100);
      await client.unary(callOf(KVService.put, { key, value }));
    }
  };
  await Promise.all(Array.from({ length: writers }, work)).catch((error: unknown) => {
    throw new Error('a writer failed', { cause: error });
  });
}
