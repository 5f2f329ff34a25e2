// Backups, restores and maintenance.
import { Client } from '../../../node/src/foundation/client/index.ts';
import { must } from '../invariants.ts';
import { ancestry, contains, describe, isStateOf, type Write } from '../model.ts';
import { archived, insist } from '../operator.ts';
import type { Site } from '../site.ts';
import type { World } from '../world.ts';
import { isArchived, isPrimary, pick, type Steps } from './step.ts';

export const SETTING = '/config/setting';

export async function backUp(site: Site, world: World, verb = 'run'): Promise<void> {
  const has = site.store.latest;
  const output = await insist(world, site, 'backup', verb);
  const name = /\d{8}T\d{6}Z-\w+/.exec(output)![0];
  site.backups.push({ name, has, lacksAfterMs: Date.now() });
  site.repeat = () => backUp(site, world, verb);
}

export async function restore(
  site: Site,
  world: World,
  flags: readonly string[],
  isPromised: (state: Write) => boolean,
): Promise<void> {
  const plan = await insist(world, site, 'restore', ...flags, site.restoreFlags.yes);
  must(/^\s+lost\s/m.test(plan), 'no loss', `the plan does not say what is lost:\n${plan}`);
  const fork = await world.goesBack(site, flags.join(' '), isPromised);
  site.undoesTo = fork?.from;
  site.repeat = flags[0] === '--undo' ? undefined : () => restore(site, world, flags, isPromised);
  site.archivedSince = undefined;
}

/** An acknowledged write of the current timeline. */
async function archivedWrite(site: Site, world: World, choice: number): Promise<Write> {
  const writes = [...ancestry(await world.nextWrite(site))];
  await archived(site);
  const candidates = writes
    .slice(0, writes.indexOf(site.archivedSince!) + 1)
    .filter((one) => one.acknowledged);
  return candidates[Math.floor((candidates.length * choice) / 12)]!;
}

async function compact(site: Site): Promise<void> {
  await site.run('ctl', 'compaction', `${site.store.latest.acknowledged!.revision}`);
}

export async function expectSetting(site: Site, expected: string | undefined): Promise<void> {
  using client = new Client(site.root);
  const found = (await client.get(SETTING))?.text();
  must(found === expected, 'no loss', `${SETTING} is ${found} instead of ${expected}`);
}

export const DATA: Steps = {
  'back up': {
    applies: isPrimary,
    run: (site, world, choice) => backUp(site, world, pick(['run', 'save'], choice)),
  },
  compact: { applies: isPrimary, run: compact },
  defragment: {
    applies: isPrimary,
    run: async (site) => void (await site.run('ctl', 'defrag', '--cluster')),
  },
  'restore a backup': {
    isRisky: true,
    needs: ['back up'],
    applies: (site) => isPrimary(site) && site.backups.length > 0,
    run(site, world, choice) {
      const backup = pick(site.backups, choice);
      return restore(site, world, [...site.restoreFlags.whole, backup.name], (state) =>
        isStateOf(backup, state),
      );
    },
  },
  'restore a revision': {
    isRisky: true,
    setup: { archives: true },
    applies: isArchived,
    async run(site, world, choice) {
      const write = await archivedWrite(site, world, choice);
      const flags = [...site.restoreFlags.whole, `--revision=${write.acknowledged!.revision}`];
      await restore(site, world, flags, (state) => state === write);
    },
  },
  'restore a time': {
    isRisky: true,
    setup: { archives: true },
    applies: isArchived,
    async run(site, world, choice) {
      const write = await archivedWrite(site, world, choice);
      const { atMs } = write.acknowledged!;
      const backup = { name: describe(write), has: write.parent!, lacksAfterMs: atMs };
      const flags = [...site.restoreFlags.whole, `--time=${new Date(atMs).toISOString()}`];
      await restore(site, world, flags, (state) => isStateOf(backup, state));
    },
  },
  'repeat the last command': {
    needs: ['restore a revision'],
    applies: (site) => isPrimary(site) && site.repeat !== undefined,
    run: (site) => site.repeat!(),
  },
  'undo the restore': {
    isRisky: true,
    needs: ['restore a revision'],
    applies: (site) => isPrimary(site) && site.undoesTo !== undefined,
    run(site, world) {
      const { undoesTo } = site;
      return restore(site, world, ['--undo'], (state) => contains(state, undoesTo!));
    },
  },
  'restore a prefix, and undo that': {
    needs: ['back up'],
    applies: isPrimary,
    async run(site, world, choice) {
      const [older, newer] = [`older-${Date.now()}`, `newer-${Date.now()}`];
      await site.run('ctl', 'put', SETTING, older);
      await backUp(site, world, pick(['run', 'save'], choice));
      const time = `--time=${new Date().toISOString()}`;
      await world.nextWrite(site);
      await site.run('ctl', 'put', SETTING, newer);
      if (site.settings.backup.continuous) await archived(site);
      const flags = [time, '--prefix=/config/', '--on-conflict=exact', site.restoreFlags.yes];
      await insist(world, site, 'restore', ...flags);
      await expectSetting(site, older);
      await world.nextWrite(site);
      await compact(site);
      await insist(world, site, 'restore', '--undo', site.restoreFlags.yes);
      await expectSetting(site, newer);
      site.undoesTo = undefined;
    },
  },
};
