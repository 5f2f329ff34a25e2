// Carries out one history, and describes its failure.
import { realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { scratchDirectory } from '../support/paths.ts';
import { checkBackups, checkWorld } from './checks.ts';
import type { Driver } from './driver.ts';
import type { History, Step } from './history.ts';
import { Violation } from './invariants.ts';
import { start } from './operator.ts';
import type { Site } from './site.ts';
import { NEW_KEY } from './steps/settings.ts';
import { World } from './world.ts';

export interface Outcome {
  /** Without the steps that were skipped or not reached. */
  readonly played: History;
  readonly violations: readonly Violation[];
  readonly transcript: readonly string[];
  /** Exists only after a failure. */
  readonly directory: string;
}

export async function play<S extends Site>(
  driver: Driver<S>,
  { setup, steps }: History,
  echo: (line: string) => void,
): Promise<Outcome> {
  const directory = realpathSync(scratchDirectory('history'));
  const world = new World<S>(directory, setup, echo);
  const played: Step[] = [];
  const stack = new AsyncDisposableStack();
  try {
    world.shell(NEW_KEY);
    stack.defer(() => world.traffic.stop());
    for (const site of await driver.createSites(world, stack)) world.add(stack.use(site));
    await begin(world);
    for (const step of steps) {
      const kind = driver.steps[step.step];
      if (kind === undefined) throw new Error(`there is no step "${step.step}"`);
      const possible = world.sites.filter((one) => kind.applies(one, world));
      const site = possible.find(({ name }) => name === step.site) ?? possible[0];
      if (site === undefined) continue;
      played.push({ ...step, site: site.name });
      world.log(`\n# ${played.length}. ${site.name}: ${step.step}`);
      await kind.run(site, world, step.choice);
      await checkWorld(world);
    }
    for (const site of world.sites) if (site.role === 'primary') await checkBackups(world, site);
  } catch (error) {
    // Such as a request of the operator that a serving cluster does not answer.
    const other = () => new Violation('advice', `${(error as Error).stack}`);
    world.violations.push(error instanceof Violation ? error : other());
  }
  const { violations, transcript } = world;
  for (const site of world.sites) site.hasFailed = violations.length > 0;
  await stack.disposeAsync();
  if (violations.length === 0) rmSync(directory, { recursive: true, maxRetries: 5 });
  return { played: { setup, steps: played }, violations, transcript, directory };
}

async function begin(world: World): Promise<void> {
  const { setup, sites } = world;
  const east = sites[0]!;
  if (setup.startsWithLastRelease) world.log('# with the last release');
  Object.assign(east, { role: 'primary', hasClients: true, mayAcknowledge: true });
  east.store.requiresLogin = setup.declaresClient && !setup.startsWithLastRelease;
  if (setup.encrypts) east.plainFiles = new Set();
  east.write({});
  await start(world, east);
  await checkWorld(world);
}

export const summaryOf = ({ played }: Outcome): string =>
  played.steps.map(({ step, site }) => `${site}: ${step}`).join('; ');

/** Also saves the history. */
export function explain({ played, violations, transcript, directory }: Outcome): string {
  const file = join(directory, 'history.json');
  writeFileSync(file, `${JSON.stringify(played, undefined, 2)}\n`);
  return [
    ...violations.map(({ invariant, message }) => `Violated (${invariant}): ${message}`),
    '\nThe commands, in an empty directory:\n',
    ...transcript,
    `\nThe history is in ${file}, next to the files of its sites.`,
  ].join('\n');
}
