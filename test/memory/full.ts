// The scenario `full`: the members are filled until they reject writes, and then emptied. Writes
// must resume as docs/alerts/memory-exhausted.md describes.
import { setTimeout as sleep } from 'node:timers/promises';
import { KVService, LeaseService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { TTL_SECONDS } from '../support/requests.ts';
import { addUntilRejected, entriesOf, isLowOnMemory, putAll } from './bulk.ts';
import { updateUntilRejected, type Kind } from './bulk.ts';
import { LARGE_BYTES, LEASE, MIB, NAME, type Entry } from './data.ts';
import type { Plan } from './plan.ts';
import type { Steps } from './steps.ts';
import { drawScan } from './tasks.ts';
import { drawWatch } from './watches.ts';
import { drawEmptying, type Change } from './writes.ts';

/** For all members together, which bounds a seed's duration. */
const MOST_KEYS = 1_000_000;
/** With longer keys, the history would fill the disk before the memory. */
const UPDATED_KEY_BYTES = 300;

export async function runFull(steps: Steps, random: SimRandom): Promise<void> {
  const { site } = steps;
  const kind = drawKind(random, site.plan);
  const updates = kind.keyBytes <= UPDATED_KEY_BYTES && random.chance(0.5);
  const leased = kind.lease === LEASE ? ' with a lease' : '';
  const title = `keys of ${kind.keyBytes} bytes${leased}${updates ? ' and updates' : ''}`;
  const entries = await steps.run(`${title} until rejected`, async () => {
    using client = site.connect();
    await site.call(LeaseService.leaseGrant, { id: LEASE, ttl: TTL_SECONDS });
    const accepted = await addUntilRejected(client, kind);
    if (updates) await updateUntilRejected(client, accepted);
    const usage = await site.highest('binnacle_memory_usage_ratio');
    if (usage < 0.9) throw new Error(`writes were rejected at a usage of ${usage}`);
    await steps.expectKeys(kind.name, accepted.length);
    return accepted;
  });
  if (random.chance(0.25)) await steps.restart(random);
  if (random.chance(0.4)) {
    const task = drawScan(random);
    await steps.run(task.name, async () => (await task.prepare(steps))());
  }
  await empty(steps, random.fork('emptying'), entries);
  await steps.run('recovery', () => recover(steps, kind));
}

/** The shortest keys are those of which a member accepts no more than there is time for. */
function drawKind(random: SimRandom, { limitBytes, members }: Plan): Kind {
  const shortestBytes = Math.round(((limitBytes - 256 * MIB) / 3 / MOST_KEYS) * members) - 65;
  const keyBytes = random.pick([20, 200, 3000, 10_000, 100_000, 400_000, LARGE_BYTES]);
  return {
    name: String(NAME),
    keyBytes: Math.max(keyBytes, shortestBytes),
    valueBytes: random.pick([0, 10, 100]),
    lease: random.chance(0.35) ? LEASE : 0n,
  };
}

async function empty(steps: Steps, random: SimRandom, entries: readonly Entry[]): Promise<void> {
  const change = drawEmptying(random, entries);
  if (random.chance(0.3)) {
    const delayMs = random.pick([20, 100, 400]);
    const name = `${change.name}, with SIGKILL after ${delayMs} ms`;
    await steps.unattended(name, () => interrupt(steps, change, delayMs));
  } else {
    const history = { entries, filledRevision: 0, change };
    const watches = random.chance(0.3) ? [drawWatch(random, history, true)] : [];
    const name = `${change.name}${watches.length > 0 ? ', watched' : ''}`;
    await steps.round(name, random, (round) => round.write(change, watches));
  }
  await steps.expectKeys(String(NAME), 0);
}

/** Deletions that are logged but not yet in the database are replayed when a member starts. */
async function interrupt({ site }: Steps, { writes }: Change, delayMs: number): Promise<void> {
  using before = site.connect();
  const sent = Promise.allSettled(writes.map(({ call }) => before.unary(call)));
  await sleep(delayMs);
  await site.restart('SIGKILL');
  await sent;
  using after = site.connect();
  for (const call of writes.flatMap(({ fallbacks }) => fallbacks)) await after.unary(call);
}

async function recover({ site }: Steps, kind: Kind): Promise<void> {
  const compact = async (): Promise<void> => {
    const { header } = await site.call(KVService.range, { key: NAME });
    await site.call(KVService.compact, { revision: header!.revision, physical: true });
  };
  try {
    await site.call(KVService.put, { key: NAME });
  } catch (error) {
    if (!isLowOnMemory(error)) throw error;
    await compact();
    // The bystander can take the one write that is accepted, which serves as well.
    await site.call(KVService.put, { key: NAME }).catch((again: unknown) => {
      if (!isLowOnMemory(again)) throw again;
    });
  }
  await compact();
  using client = site.connect();
  await putAll(client, entriesOf({ ...kind, lease: 0n }, 10));
}
