// Standbys, moves, drills and clones.
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { catchesUp } from '../checks.ts';
import { until } from '../invariants.ts';
import { contains } from '../model.ts';
import { archived, deploy, start } from '../operator.ts';
import type { Site } from '../site.ts';
import type { World } from '../world.ts';
import { backUp } from './data.ts';
import { pick, type Steps } from './step.ts';

const SET_UP = ['set up a standby'];
/** A primary reacts to a setting within this time, if it does at all. */
const REACTION_MS = 6_000;

const isStandby = (site: Site): boolean => site.role === 'standby';

const shows = (site: Site, pattern: RegExp) =>
  until('advice', `the status of ${site.name} to show ${pattern}`, async () => {
    const status = await site.status();
    return pattern.test(status) ? undefined : status;
  });

/** Gives a new site what the manual says to copy from the one whose data it gets. */
function inherit(site: Site, world: World, from: Site): void {
  const { clients, backup } = from.settings;
  site.write({ clients, backup: { ...site.settings.backup, encryption: backup.encryption } });
  site.earlierSettings.length = 0;
  site.binary = from.binary;
  site.plainFiles = from.plainFiles;
  site.hasClients = true;
  if (existsSync(from.path('clients.seed')))
    world.shell(
      `mkdir -p -m 700 ${site.name}/.binnacle && cp ${from.name}/.binnacle/clients.seed ${site.name}/.binnacle/`,
    );
}

async function tokenOf(site: Site): Promise<string> {
  // The last release has no tokens.
  if ((await site.ask(['version'])).output.includes(' 0.10.')) return site.settings.name;
  let token: string | undefined;
  await until('advice', `the token of ${site.name}`, async () => {
    const status = await site.status();
    token = /stepDownFor: (\S+)/.exec(status)?.[1];
    return token === undefined ? status : undefined;
  });
  return token!;
}

function follow(site: Site, source: Site): void {
  site.write({ standby: { ...site.settings.standby, from: source.asSource, promote: undefined } });
}

function exchangeRoles(successor: Site, former: Site): void {
  Object.assign(successor, { role: 'primary', archivedSince: undefined, undoesTo: undefined });
  Object.assign(former, { role: 'standby', mayAcknowledge: false, copied: undefined });
  for (const [name, credential] of former.declared) successor.declared.set(name, credential);
  former.declared.clear();
}

/** Some operators prepare the way back beforehand. */
async function prepareReturn(primary: Site, standby: Site): Promise<void> {
  await deploy(primary, { standby: { from: standby.asSource } });
}

const mainPrimary = ({ sites }: World): Site =>
  sites.find(({ role, store }) => role === 'primary' && store === sites[0]!.store)!;

export const ROLES: Steps = {
  'set up a standby': {
    isRisky: true,
    applies: (site, { setup }) => site.role === 'unused' && setup.archives,
    async run(site, world) {
      const primary = mainPrimary(world);
      inherit(site, world, primary);
      site.role = 'standby';
      follow(site, primary);
      await start(world, site);
    },
  },
  move: {
    isRisky: true,
    needs: SET_UP,
    applies: isStandby,
    async run(site, world, choice) {
      const primary = world.primaryOf(site)!;
      site.write({ standby: { from: primary.asSource, promote: 'planned' } });
      await catchesUp(world, site);
      const stepDownFor = await tokenOf(site);
      site.mayAcknowledge = true;
      primary.write({ standby: { from: primary.settings.standby?.from, stepDownFor } });
      await world.nextWrite(site);
      exchangeRoles(site, primary);
      if (choice % 4 === 0) primary.role = 'stepped down';
      if (choice % 4 === 0 && !primary.settings.standby?.from) return;
      primary.role = 'standby';
      if (choice % 2 === 0) return follow(primary, site);
      site.write({ standby: { from: primary.asSource } });
      primary.write({ standby: { from: site.asSource } });
    },
  },
  'follow the successor': {
    needs: [...SET_UP, 'move'],
    applies: (site) => site.role === 'stepped down',
    async run(site, world) {
      site.role = 'standby';
      follow(site, world.primaryOf(site)!);
    },
  },
  'mistype the token': {
    needs: SET_UP,
    applies: isStandby,
    async run(site, world) {
      const primary = world.primaryOf(site)!;
      const { standby = {} } = primary.settings;
      const token = await tokenOf(site);
      const stepDownFor = token.slice(0, -1) + (token.endsWith('0') ? '1' : '0');
      primary.write({ standby: { ...standby, stepDownFor } });
      await sleep(REACTION_MS);
      primary.write({ standby });
    },
  },
  'force a promotion': {
    isRisky: true,
    needs: SET_UP,
    applies: isStandby,
    async run(site, world, choice) {
      const primary = world.primaryOf(site)!;
      if (choice % 3 > 0) await prepareReturn(primary, site);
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
  'rehearse a failover': {
    isRisky: true,
    needs: SET_UP,
    applies: isStandby,
    async run(site, world) {
      const { store } = site;
      const { standby = {} } = site.settings;
      const copied = store.latest;
      await catchesUp(world, site);
      Object.assign(site, { store: store.copy(), mayAcknowledge: true });
      site.write({ standby: { ...standby, promote: 'detached' } });
      await world.goesBack(site, 'its copy', (state) => contains(state, copied));
      await world.traffic.verify(site);
      site.write({ standby: { ...standby, promote: undefined } });
      await shows(site, /standby: following/);
      Object.assign(site, { store, mayAcknowledge: false });
    },
  },
  clone: {
    applies: (site) => site.role === 'unused',
    async run(site, world, choice) {
      const original = pick(
        world.sites.filter(({ role }) => role === 'primary'),
        choice,
      );
      const copied = original.store.latest;
      await (original.settings.backup.continuous ? archived(original) : backUp(original, world));
      inherit(site, world, original);
      Object.assign(site, { role: 'primary', store: original.store.copy(), mayAcknowledge: true });
      site.write({ bootstrap: { from: original.asSource } });
      await start(world, site);
      await world.goesBack(site, 'the latest state', (state) => contains(state, copied));
    },
  },
};
