// What happens to a site, and what its operator does about it.
import { setTimeout as sleep } from 'node:timers/promises';
import { becomesHealthy, checkUnhealthy } from '../checks.ts';
import { until } from '../invariants.ts';
import { contains } from '../model.ts';
import { OWN_BACKUPS, archived, recover, start } from '../operator.ts';
import type { World } from '../world.ts';
import { backUp } from '../steps/data.ts';
import { hasThree, isArchived, isInUse, isPrimary, pick, type Steps } from '../steps/step.ts';
import { disksIn, membersIn, type LocalSite } from './site.ts';

/** Lets the processes release their files and ports. */
async function crash(site: LocalSite, world: World): Promise<void> {
  site.kill();
  await sleep(300);
  await checkUnhealthy(world, site);
}

async function lose(
  site: LocalSite,
  world: World<LocalSite>,
  path: string,
  choice: number,
): Promise<void> {
  const saved = site.store.latest;
  await (site.settings.backup.continuous ? archived(site) : backUp(site, world, 'save'));
  await crash(site, world);
  world.shell(`rm -rf ${path}`);
  site.declared.clear();
  for (const peer of world.peersOf(site)) if (peer !== site) await site.copySeed(peer);
  // With this setting, the recovery must need no operator.
  if (choice % 2 === 1 && site.settings.standby === undefined) {
    site.write({ bootstrap: OWN_BACKUPS });
    await site.run('up', '--detach');
  } else await start(world, site);
  // The settings of an earlier move make a new installation a standby.
  if (site.settings.standby?.from !== undefined) await becomesHealthy(world, site);
  await world.goesBack(site, 'its latest backup', (state) => contains(state, saved));
  Object.assign(site, { archivedSince: undefined, undoesTo: undefined, copied: undefined });
}

export const ACCIDENTS: Steps<LocalSite> = {
  'kill a process': {
    applies: isInUse,
    async run(site, world, choice) {
      const name = pick(Object.keys(site.processes), choice);
      site.kill([name]);
      await sleep(300);
      if (name === 'supervisor') await start(world, site);
    },
  },
  'cut the power': {
    applies: isInUse,
    async run(site, world) {
      await crash(site, world);
      await start(world, site);
    },
  },
  'freeze a majority': {
    applies: isPrimary,
    async run(site, world) {
      const frozen = ['m1', 'm2'].slice(0, site.settings.members);
      site.kill(frozen, 'STOP');
      await checkUnhealthy(world, site).finally(() => site.kill(frozen, 'CONT'));
    },
  },
  'interrupt a backup': {
    applies: isPrimary,
    run: (site, _, choice) => site.interrupt(300 + 150 * choice, 'backup', 'run'),
  },
  'interrupt a restore': {
    isRisky: true,
    needs: ['back up'],
    applies: (site) => isPrimary(site) && site.backups.length > 0,
    async run(site, world, choice) {
      const { name, has } = site.backups.at(-1)!;
      await site.interrupt(
        600 + 200 * choice,
        'restore',
        '--in-place',
        name,
        site.restoreFlags.yes,
      );
      await sleep(2_000);
      await world.nextWrite(site);
      // The plan was confirmed, so the restore may have happened.
      if (site.store.forks.length > 0) await world.goesBack(site, name, (to) => contains(to, has));
      Object.assign(site, { archivedSince: undefined, undoesTo: undefined });
    },
  },
  'lose one disk': {
    setup: { members: 3 },
    applies: hasThree,
    async run(site, world, choice) {
      await crash(site, world);
      world.shell(`rm -rf ${membersIn(site)}/${pick(disksIn(site.path('members')), choice)}*`);
      await start(world, site);
    },
  },
  'lose the quorum': {
    isRisky: true,
    setup: { members: 3 },
    applies: hasThree,
    async run(site, world, choice) {
      const replicated = site.store.latest;
      await world.nextWrite(site);
      await crash(site, world);
      const survivor = pick(disksIn(site.path('members')), choice);
      for (const disk of disksIn(site.path('members')).filter((one) => one !== survivor))
        world.shell(`rm -rf ${membersIn(site)}/${disk}*`);
      await recover(world, site, `.binnacle/members/${survivor}`);
      await start(world, site);
      await world.goesBack(site, "the survivor's data", (state) => contains(state, replicated));
      site.archivedSince = undefined;
    },
  },
  'lose all disks': {
    isRisky: true,
    applies: isPrimary,
    run: (site, world, choice) => lose(site, world, membersIn(site), choice),
  },
  'lose the site': {
    isRisky: true,
    applies: isInUse,
    async run(site, world, choice) {
      if (isPrimary(site)) return lose(site, world, `${site.name}/.binnacle`, choice);
      await crash(site, world);
      world.shell(`find ${site.name}/.binnacle -mindepth 1 -not -name clients.seed -delete`);
      site.role = 'standby';
      site.write({ standby: { from: world.primaryOf(site)!.asSource } });
      await start(world, site);
    },
  },
  'lose the destination for a while': {
    setup: { archives: true },
    applies: isArchived,
    async run(site, world, choice) {
      const { destination } = site;
      // Permissions do not stop root.
      const [protect, allow] =
        process.getuid?.() === 0 ? ['chattr +i', 'chattr -i'] : ['chmod -w', 'chmod +w'];
      const [harm, repair] = pick(
        [
          [
            `mv ${destination} away && touch ${destination}`,
            `rm ${destination} && mv away ${destination}`,
          ],
          [`${protect} ${destination}`, `${allow} ${destination}`],
        ] as const,
        choice,
      );
      world.shell(harm);
      await until('status', `doctor to notice that ${site.name} is not archived`, async () => {
        const { isOk, output } = await site.ask(['doctor']);
        return isOk ? output : undefined;
      }).finally(() => world.shell(repair));
    },
  },
};
