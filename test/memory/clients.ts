// The scenario `clients`: the keys are read, changed under watchers, and read again at the earlier
// revision.
import type { SimRandom } from '../simulation/world/random.ts';
import { MIB, SHAPES, drawEntries, tallyOf } from './data.ts';
import { drawRead, type Stored } from './reads.ts';
import type { Round } from './round.ts';
import type { Steps } from './steps.ts';
import { drawWatch } from './watches.ts';
import { drawChange, fill, grantLeases } from './writes.ts';

export async function runClients(steps: Steps, random: SimRandom): Promise<void> {
  const { seed, limitBytes, members } = steps.site.plan;
  const shape = SHAPES[(seed - 1) % SHAPES.length]!;
  // Three members share the machine, so each has a third of the keys.
  const entries = drawEntries(random, shape, limitBytes).filter((_, at) => at % members === 0);
  await steps.run(`${entries.length} keys, ${shape}`, async () => {
    using client = steps.site.connect();
    await grantLeases(client, entries);
    await fill(client, entries);
  });
  const filledRevision = entries.at(-1)!.revision;
  const history = { entries, filledRevision, change: drawChange(random, entries) };
  const play = (name: string, start: (round: Round, own: SimRandom) => Promise<unknown>) => {
    const own = random.fork(name);
    return steps.round(name, own, (round) => start(round, own));
  };
  const reads = (round: Round, own: SimRandom, stored: Stored, kinds: number) =>
    Array.from({ length: kinds }, () => round.read(drawRead(own, stored)));
  // A watcher receives all the data, so much data has fewer kinds of them.
  const watches = (own: SimRandom, isLive: boolean) =>
    Array.from({ length: tallyOf(entries).valueBytes > 100 * MIB ? 1 : 2 }, () =>
      drawWatch(own, history, isLive),
    );

  await play('reads', (round, own) => Promise.all(reads(round, own, { entries, revision: 0 }, 8)));
  await play(history.change.name, (round, own) => round.write(history.change, watches(own, true)));
  await play('history', (round, own) =>
    Promise.all([
      ...watches(own, false).map((watch) => round.watch(watch).ended),
      ...reads(round, own, { entries, revision: filledRevision }, 3),
    ]),
  );
}
