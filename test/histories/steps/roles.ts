// Standbys, moves, drills and clones.
import { setTimeout as sleep } from 'node:timers/promises';
import { catchesUp } from '../checks.ts';
import { until } from '../invariants.ts';
import { contains } from '../model.ts';
import { archived, start } from '../operator.ts';
import type { Settings, Site } from '../site.ts';
import type { World } from '../world.ts';
import { backUp } from './data.ts';
import { pick, type Steps } from './step.ts';

export const SET_UP = ['set up a standby'] as const;
/** A primary reacts to a setting within this time, if it does at all. */
export const REACTION_MS = 6_000;

export const isStandby = (site: Site): boolean => site.role === 'standby';

export const shows = (site: Site, pattern: RegExp) =>
  until('advice', `the status of ${site.name} to show ${pattern}`, async () => {
    const status = await site.status();
    return pattern.test(status) ? undefined : status;
  });

/** Gives a new site what the manual says to copy from the one whose data it gets. */
async function inherit(site: Site, from: Site, changes: Partial<Settings>): Promise<void> {
  const { clients, encrypts } = from.settings;
  site.plainFiles = from.plainFiles;
  site.hasClients = true;
  await site.copySeed(from);
  site.write({ clients, encrypts, ...changes });
}

async function tokenOf(site: Site): Promise<string> {
  // The last release, which BINNACLE_BIN can name, has no tokens.
  if ((await site.ask(['version'])).output.includes(' 0.10.')) return site.asSource.cluster;
  let token: string | undefined;
  await until('advice', `the token of ${site.name}`, async () => {
    const status = await site.status();
    token = /stepDownFor: (\S+)/.exec(status)?.[1];
    return token === undefined ? status : undefined;
  });
  return token!;
}

export function follow(site: Site, source: Site): void {
  site.write({ standby: { ...site.settings.standby, from: source.asSource, promote: undefined } });
}

export function exchangeRoles(successor: Site, former: Site): void {
  successor.predecessor = former.archivedSince && { site: former, write: former.archivedSince };
  Object.assign(successor, { role: 'primary', archivedSince: undefined, undoesTo: undefined });
  Object.assign(former, { role: 'standby', mayAcknowledge: false, copied: undefined });
  for (const [name, credential] of former.declared) successor.declared.set(name, credential);
  former.declared.clear();
}

/** @returns the former primary */
async function move(site: Site, world: World): Promise<Site> {
  const primary = world.primaryOf(site)!;
  site.write({ standby: { from: primary.asSource, promote: 'planned' } });
  await catchesUp(world, site);
  const stepDownFor = await tokenOf(site);
  site.mayAcknowledge = true;
  primary.write({ standby: { from: primary.settings.standby?.from, stepDownFor } });
  await world.nextWrite(site);
  exchangeRoles(site, primary);
  return primary;
}

export const ROLES: Steps = {
  'set up a standby': {
    isRisky: true,
    setup: { archives: true },
    applies: (site, { setup }) => site.role === 'unused' && setup.archives,
    async run(site, world) {
      const primary = world.primaryOf(world)!;
      site.role = 'standby';
      await inherit(site, primary, { standby: { from: primary.asSource } });
      await start(world, site);
    },
  },
  move: {
    isRisky: true,
    needs: SET_UP,
    applies: isStandby,
    async run(site, world, choice) {
      const former = await move(site, world);
      // Some operators leave the settings of the move in place.
      if (choice % 2 === 0) return follow(former, site);
      site.write({ standby: { from: former.asSource } });
      former.write({ standby: { from: site.asSource } });
    },
  },
  'move, and leave the former primary': {
    needs: SET_UP,
    applies: isStandby,
    async run(site, world) {
      const former = await move(site, world);
      if (former.settings.standby?.from === undefined) former.role = 'stepped down';
    },
  },
  'follow the successor': {
    needs: [...SET_UP, 'move, and leave the former primary'],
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
      Object.assign(site, { role: 'primary', store: original.store.copy(), mayAcknowledge: true });
      await inherit(site, original, { bootstrap: { from: original.asSource } });
      await start(world, site);
      await world.goesBack(site, 'the latest state', (state) => contains(state, copied));
    },
  },
};
