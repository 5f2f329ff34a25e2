// One seed: its members start, go through its scenario, and restart.
import { SimRandom } from '../simulation/world/random.ts';
import { runBackground } from './background.ts';
import { runClients } from './clients.ts';
import { MIB } from './data.ts';
import { runFull } from './full.ts';
import type { Plan } from './plan.ts';
import { runSequence } from './sequence.ts';
import { Site } from './site.ts';
import { Steps } from './steps.ts';

const RUNS = {
  clients: runClients,
  background: runBackground,
  full: runFull,
  sequence: runSequence,
};

/** @returns a summary in one line */
export async function runSeed(plan: Plan): Promise<string> {
  const startMs = performance.now();
  await using site = new Site(plan);
  const steps = new Steps(site);
  const summary = (): string => {
    const seconds = Math.round((performance.now() - startMs) / 1000);
    const counts = Object.entries(steps.setting.outcomes).filter(([, calls]) => calls > 0);
    const outcomes = counts.map(([name, calls]) => `, ${calls} ${name}`).join('');
    return `${seconds} s, peak ${Math.round(site.peakBytes / MIB)} MiB${outcomes}; ${steps.trail}`;
  };
  try {
    await Promise.race([play(steps), site.exit]);
  } catch (error) {
    const running = new Set([...steps.setting.running].map(({ name }) => `\nin progress: ${name}`));
    const calls = [...running].slice(0, 8).join('');
    throw new Error(`${summary()}\n${await site.describe()}${calls}`, { cause: error });
  }
  return summary();
}

async function play(steps: Steps): Promise<void> {
  const { site } = steps;
  const { seed, scenario, members, features } = site.plan;
  const random = new SimRandom(seed).fork('load');
  const cluster = [members === 1 ? '1 member' : `${members} members`, ...features].join(', ');
  await steps.unattended(cluster, () => site.create());
  await RUNS[scenario](steps, random);
  if (features.includes('audit') && (await site.highest('binnacle_audit_records_total')) === 0)
    throw new Error('no request was audited');
  await steps.restart(random.fork('restart'));
}
