// Operations that need the command line itself, or a site's processes.
import { setTimeout as sleep } from 'node:timers/promises';
import { catchesUp } from '../checks.ts';
import { contains } from '../model.ts';
import { archived, deploy, insist, start } from '../operator.ts';
import { SETTING, backUp, expectSetting, restore } from '../steps/data.ts';
import { REACTION_MS, SET_UP, exchangeRoles, follow, isStandby, shows } from '../steps/roles.ts';
import { isArchived, isPrimary, type Steps } from '../steps/step.ts';
import { HEAD } from '../traffic.ts';
import type { LocalSite } from './site.ts';

export const OPERATIONS: Steps<LocalSite> = {
  prune: {
    needs: ['back up'],
    applies: (site) => isPrimary(site) && site.backups.length > 0,
    async run(site, world, choice) {
      if (choice % 2 === 0) return void (await insist(world, site, 'backup', 'prune'));
      await backUp(site, world);
      await insist(world, site, 'backup', 'prune', '--keep=2', '--keep-days=0');
      // The retention is the destination's from now on, so only the newest backup is certain.
      site.backups = site.backups.slice(-1);
      Object.assign(site, { undoesTo: undefined, archivedSince: undefined });
    },
  },
  'export and import': {
    applies: isPrimary,
    async run(site, world) {
      const value = `exported-${Date.now()}`;
      await site.run('ctl', 'put', SETTING, value);
      await site.run('backup', 'export', '--prefix=/config/', `--output=${value}.ndjson`);
      await site.run('ctl', 'del', SETTING);
      await insist(world, site, 'backup', 'import', `${value}.ndjson`, site.restoreFlags.yes);
      await expectSetting(site, value);
    },
  },
  'restore from before the move': {
    isRisky: true,
    needs: [...SET_UP, 'move'],
    applies: (site) => isPrimary(site) && site.predecessor !== undefined,
    run(site, world) {
      const { site: former, write } = site.predecessor!;
      const flags = [
        '--in-place',
        `--from=${former.objectsDirectory}`,
        `--source-cluster=${former.asSource.cluster}`,
        `--revision=${write.acknowledged!.revision}`,
      ];
      return restore(site, world, flags, (state) => state === write);
    },
  },
  'try a restore with the same name and destination': {
    needs: SET_UP,
    applies: isArchived,
    async run(site, world) {
      await using copy = site.lookalike();
      const bootstrap = { from: { destination: { kind: 'backup' } } };
      copy.write({ ...site.settings, members: 1, standby: undefined, bootstrap });
      // A refusal is safe too. No other site may ever have this write.
      if ((await copy.start()).isOk) await copy.run('ctl', 'put', HEAD, 'a write of the copy');
      await sleep(REACTION_MS);
      await copy.attempt('stop');
      world.shell(`rm -rf ${copy.name}`);
    },
  },
  'force a promotion': {
    isRisky: true,
    needs: SET_UP,
    applies: isStandby,
    async run(site, world, choice) {
      const primary = world.primaryOf(site)!;
      // Some operators prepare the way back beforehand.
      if (choice % 3 > 0) await deploy(primary, { standby: { from: site.asSource } });
      const copied = await world.nextWrite(primary);
      await catchesUp(world, site);
      primary.kill();
      // The manual names this case: only a member that knew of the standby checks it at its start.
      const checksAtStart = choice % 3 > 0;
      primary.hasClients = checksAtStart;
      site.mayAcknowledge = true;
      site.write({ standby: { ...site.settings.standby, promote: 'forced' } });
      await world.goesBack(site, 'its copy', (state) => contains(state, copied));
      exchangeRoles(site, primary);
      site.write({ standby: { ...site.settings.standby, promote: undefined } });
      await archived(site);
      follow(primary, site);
      await start(world, primary);
      await shows(primary, /standby/);
      primary.hasClients = true;
    },
  },
  'force the former primary by mistake': {
    needs: [...SET_UP, 'move, and leave the former primary'],
    applies: (site) => site.role === 'stepped down',
    async run(site) {
      const { standby = {} } = site.settings;
      site.write({ standby: { promote: 'forced' } });
      await sleep(REACTION_MS);
      site.write({ standby });
    },
  },
};
