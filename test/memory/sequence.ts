// The scenario `sequence`: different large operations follow each other without a pause, so that
// each starts while the process still holds what the one before has used.
import { KVService, LeaseService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { LEASE, SHAPES, drawEntries, spanOf, type Entry } from './data.ts';
import { drawRead } from './reads.ts';
import { Round } from './round.ts';
import type { Steps, Task } from './steps.ts';
import { compaction, drawScan } from './tasks.ts';
import { drawWatch } from './watches.ts';
import { drawChange, fill, grantLeases } from './writes.ts';

/** How often the keys are written and changed. */
const CYCLES = 2;

export async function runSequence(steps: Steps, random: SimRandom): Promise<void> {
  const { site } = steps;
  const { seed, limitBytes, members } = site.plan;
  const shape = SHAPES[(seed - 1) % SHAPES.length]!;
  // With fewer values, more responses are built instead of rejected.
  const every = members * random.pick([1, 2, 2, 4]);
  const entries = drawEntries(random, shape, limitBytes).filter((_, at) => at % every === 0);
  using client = site.connect();
  using round = new Round(random.fork('clients'), steps.setting);
  const read = (): Promise<unknown> => {
    const request = drawRead(random, { entries, revision: 0 });
    return steps.run(request.name, () => round.read(request));
  };
  const perform = (task: Task) => steps.run(task.name, async () => (await task.prepare(steps))());

  await steps.run(`${entries.length} keys, ${shape}`, () => grantLeases(client, entries));
  for (let cycle = 0; cycle < CYCLES; cycle++) {
    await steps.run('writing', async () => {
      if (cycle > 0) await clear(steps, entries);
      await fill(client, entries);
    });
    const tasks = [() => perform(drawScan(random)), () => perform(compaction(random))];
    for (let left = random.between(1, 4); left > 0; left--)
      await random.pick([read, read, read, ...tasks])();

    const { header } = await site.call(KVService.range, { key: entries[0]!.key, keysOnly: true });
    const change = drawChange(random, entries);
    const history = { entries, filledRevision: header!.revision, change, isCompacted: true };
    const watches = random.chance(0.8) ? [drawWatch(random, history, true)] : [];
    const names = [change, ...watches].map(({ name }) => name).join(' under a ');
    await steps.run(names, () => round.write(change, watches));
    if (random.chance(0.5)) {
      const watch = drawWatch(random, history, false);
      await steps.run(watch.name, () => round.watch(watch).ended);
    }
    if (random.chance(0.6)) await random.pick(tasks)();
  }
  await steps.untilIdle();
}

/** Removes what a change has left of the keys, and grants the lease that it may have revoked. */
async function clear({ site }: Steps, entries: readonly Entry[]): Promise<void> {
  await site.call(KVService.deleteRange, spanOf(entries).range);
  const { ttl } = await site.call(LeaseService.leaseTimeToLive, { id: LEASE });
  using client = site.connect();
  if (ttl < 0) await grantLeases(client, entries.slice(0, 1));
}
