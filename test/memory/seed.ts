// One seed: a member in a memory cgroup is filled, read, changed under watchers, and read again at
// the earlier revision.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../node/src/platform/testing/waiting.ts';
import { CALL_BYTES } from '../../node/src/rpc/memory/account.ts';
import { KVService } from '../../node/src/wire/gen/rpc.ts';
import { limitMemory } from '../bench/pressure/cgroups.ts';
import { SimRandom } from '../simulation/world/random.ts';
import { startCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { Client, callOf } from './client.ts';
import { MIB, SHAPES, drawEntries, tallyOf, type Entry } from './data.ts';
import { drawRead, type Stored } from './reads.ts';
import { Round, type Setting } from './round.ts';
import { count } from './tally.ts';
import { drawWatch } from './watches.ts';
import { drawChange, fill } from './writes.ts';

/** The chart's quota. The election timeout extends that of requests, which a busy disk can reach. */
const FLAGS = ['--quota-backend-bytes', String(4096 * MIB), '--election-timeout', '30000'];
/** Only a call that hangs takes this long. */
const SEED_TIMEOUT_MS = 600_000;
const IDLE_TIMEOUT_MS = 60_000;
const IDLE_GAUGES = [
  // The request for the metrics holds this much.
  `binnacle_connections_held_bytes ${CALL_BYTES}`,
  'binnacle_connections_waiting 0',
  'etcd_debugging_mvcc_watcher_total 0',
  'etcd_debugging_mvcc_pending_events_total 0',
];

/** Consecutive seeds have different shapes, and every fourth has the chart's default limit. */
export const planOf = (seed: number) => ({
  shape: SHAPES[(seed - 1) % SHAPES.length]!,
  limitBytes: (seed % 4 === 0 ? 2048 : 512) * MIB,
  stallMs: seed % 10 === 0 ? 40_000 : 1000,
});

/** @returns a summary of the outcomes */
export async function runSeed(seed: number): Promise<string> {
  const { shape, limitBytes, stallMs } = planOf(seed);
  const random = new SimRandom(seed).fork('load');
  await using cleanup = new AsyncDisposableStack();
  const { command } = cleanup.use(limitMemory(limitBytes));
  // Without these variables, the launcher applies the image's settings.
  const unset = ['NODE_OPTIONS', 'MALLOC_ARENA_MAX', 'UV_THREADPOOL_SIZE'].flatMap((name) => [
    '-u',
    name,
  ]);
  const launch = () => ({ command: [...command, 'env', ...unset] });
  const cluster = await startCluster({ flags: FLAGS, place: () => ({ launch }) });
  const member = cleanup.adopt(cluster, (one) => one.stop()).member(0);
  const outcomes = { complete: 0, rejected: 0, canceled: 0, disconnected: 0 };
  const setting: Setting = {
    url: member.clientUrl,
    limitBytes,
    stallMs,
    outcomes,
    running: new Set(),
  };
  const over = cleanup.adopt(new AbortController(), (one) => one.abort()).signal;
  const peak = { bytes: 0 };
  try {
    await Promise.race([
      load(random, drawEntries(random, shape, limitBytes), setting),
      standBy(member, peak, over),
      sleep(SEED_TIMEOUT_MS, undefined, { signal: over }).then(() => {
        throw new Error('calls did not end');
      }),
    ]);
  } catch (error) {
    // A killed process is reported after its connections have closed.
    await Promise.race([member.ended(), sleep(2000)]);
    const ending = `the member exited with ${member.exitSignal ?? member.exitCode}`;
    const running = new Set([...setting.running].map(({ name }) => `\n  ${name}`));
    const what = member.isRunning ? 'the member is still running' : ending;
    const state = `log:${lastWordsOf(member)}\nin progress:${[...running].slice(0, 16).join('')}`;
    throw new Error(`${what}\n${state}`, { cause: error });
  }
  const counts = Object.entries(outcomes).map(([name, calls]) => `${calls} ${name}`);
  return `${counts.join(', ')}; peak ${Math.round(peak.bytes / MIB)} MiB`;
}

async function load(random: SimRandom, entries: Entry[], setting: Setting): Promise<void> {
  using client = new Client(setting.url);
  await fill(client, entries);
  const filledRevision = entries.at(-1)!.revision;
  const history = { entries, filledRevision, change: drawChange(random, entries) };
  const play = async (name: string, start: (round: Round, own: SimRandom) => Promise<unknown>) => {
    const own = random.fork(name);
    using round = new Round(own, setting);
    await start(round, own);
    await untilIdle(setting.url, name);
  };
  const reads = (round: Round, own: SimRandom, stored: Stored, kinds: number) =>
    Array.from({ length: kinds }, () => round.read(drawRead(own, stored)));
  // A watcher receives all the data, so much data has fewer kinds of them.
  const watches = (round: Round, own: SimRandom, isLive: boolean) =>
    Array.from({ length: tallyOf(entries).valueBytes > 100 * MIB ? 1 : 2 }, () =>
      round.watch(drawWatch(own, history, isLive)),
    );

  await play('reads', (round, own) => Promise.all(reads(round, own, { entries, revision: 0 }, 8)));
  await play(history.change.name, (round, own) => {
    const live = watches(round, own, true);
    const created = Promise.all(live.map((watch) => watch.created));
    const written = created.then(() => round.write(history.change));
    return Promise.all([written, ...live.map(({ ended }) => ended)]);
  });
  await play('history', (round, own) =>
    Promise.all([
      ...watches(round, own, false).map(({ ended }) => ended),
      ...reads(round, own, { entries, revision: filledRevision }, 3),
    ]),
  );
}

/** Sends small requests, and samples the memory that the kernel cannot reclaim. */
async function standBy(member: TestMember, peak: { bytes: number }, over: AbortSignal) {
  using client = new Client(member.clientUrl);
  const key = Buffer.from('bystander');
  for (; !over.aborted; await sleep(50)) {
    try {
      await client.unary(callOf(KVService.put, { key, value: key }));
      const found = count(await client.unary(callOf(KVService.range, { key })));
      if (found.valueBytes !== key.length) throw new Error('its key is missing');
    } catch (error) {
      throw new Error('the bystander failed', { cause: error });
    }
    const status = readFileSync(`/proc/${member.pid}/status`, 'utf8');
    peak.bytes = Math.max(peak.bytes, 1024 * Number(/RssAnon:\s*(\d+)/.exec(status)?.[1] ?? 0));
  }
}

async function untilIdle(url: string, round: string): Promise<void> {
  let missing = IDLE_GAUGES;
  const isIdle = async (): Promise<boolean> => {
    const lines = (await (await fetch(`${url}/metrics`)).text()).split('\n');
    missing = IDLE_GAUGES.filter((line) => !lines.includes(line));
    return missing.length === 0;
  };
  await eventually('an idle budget', isIdle, IDLE_TIMEOUT_MS).catch(() => {
    throw new Error(`after ${round}, the metrics did not return to: ${missing.join(', ')}`);
  });
}

/** The end of the log, without what any large load causes. */
function lastWordsOf({ logFile }: TestMember): string {
  const lines = readFileSync(logFile, 'utf8').trim().split('\n');
  const unusual = lines.filter((line) => !/"level":"info"|request stats|took too long/.test(line));
  return unusual
    .slice(-3)
    .map((line) => `\n  ${line.slice(0, 300)}`)
    .join('');
}
