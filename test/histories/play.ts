// Carries out one history.
import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { LAST_RELEASE, rootOf } from '../e2e/cluster/releases.ts';
import { scratchDirectory } from '../support/paths.ts';
import { checkBackups, checkWorld } from './checks.ts';
import type { History, Step } from './history.ts';
import { Violation } from './invariants.ts';
import { start } from './operator.ts';
import { STEPS } from './steps/index.ts';
import { NEW_KEY } from './steps/settings.ts';
import { isInUse } from './steps/step.ts';
import { World, reservePorts } from './world.ts';

export interface Outcome {
  /** Without the steps that were skipped or not reached. */
  readonly played: History;
  readonly violations: readonly Violation[];
  readonly transcript: readonly string[];
  /** Exists only after a failure. */
  readonly directory: string;
}

export interface PlayOptions {
  readonly maxSteps: number;
  readonly echo: (line: string) => void;
}

export async function play({ setup, steps }: History, options: PlayOptions): Promise<Outcome> {
  using ports = await reservePorts();
  const directory = realpathSync(scratchDirectory('history'));
  const world = new World(directory, setup, ports.first, options.echo);
  const played: Step[] = [];
  // The clusters run detached, so they would outlive Ctrl-C.
  const killAll = () => world.sites.filter(isInUse).forEach((site) => site.kill());
  process.once('exit', killAll);
  try {
    await begin(world);
    for (const step of steps) {
      const site = world.sites.find(({ name }) => name === step.site)!;
      const kind = STEPS[step.step];
      if (kind === undefined) throw new Error(`there is no step "${step.step}"`);
      if (!kind.applies(site, world)) continue;
      played.push(step);
      world.log(`\n# ${played.length}. ${step.site}: ${step.step}`);
      await kind.run(site, world, step.choice);
      await checkWorld(world);
      if (played.length === options.maxSteps) break;
    }
    for (const site of world.sites) if (site.role === 'primary') await checkBackups(site);
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    world.violations.push(error);
  } finally {
    process.off('exit', killAll);
    killAll();
    await world.traffic.stop();
  }
  const { violations, transcript } = world;
  if (violations.length === 0) rmSync(directory, { recursive: true, maxRetries: 5 });
  return { played: { setup, steps: played }, violations, transcript, directory };
}

async function begin(world: World): Promise<void> {
  const { setup, sites } = world;
  const east = sites[0]!;
  world.shell(NEW_KEY);
  if (setup.startsWithLastRelease) {
    world.log('# binnacle is the last release');
    for (const site of sites) site.binary = join(rootOf(LAST_RELEASE), 'node/bin/binnacle');
  }
  Object.assign(east, { role: 'primary', hasClients: true, mayAcknowledge: true });
  east.store.requiresLogin = setup.declaresClient;
  if (setup.encrypts) east.plainFiles = new Set();
  east.write({});
  await start(world, east);
  await checkWorld(world);
}
