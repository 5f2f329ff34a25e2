// Plays histories on clusters of local processes.
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Driver } from '../driver.ts';
import { SITES } from '../history.ts';
import { DATA } from '../steps/data.ts';
import { ROLES } from '../steps/roles.ts';
import { SETTINGS } from '../steps/settings.ts';
import { ACCIDENTS } from './accidents.ts';
import { COPIES } from './copies.ts';
import { OPERATIONS } from './operations.ts';
import { LocalSite } from './site.ts';

const PORTS_PER_SITE = 100;

export const LOCAL: Driver<LocalSite> = {
  steps: { ...DATA, ...SETTINGS, ...ROLES, ...OPERATIONS, ...ACCIDENTS, ...COPIES },
  adapt: (setup) => setup,
  async createSites(surroundings, stack) {
    const { first } = stack.use(await reservePorts());
    const sites = SITES.map(
      (name, i) => new LocalSite(name, surroundings, first + i * PORTS_PER_SITE),
    );
    // The clusters run detached, so they would outlive Ctrl-C.
    const killAll = () => sites.forEach((site) => site.kill());
    process.once('exit', killAll);
    stack.defer(() => void process.off('exit', killAll));
    return sites;
  },
};

/** The last port of the range stays open, so that no other history takes the same one. */
async function reservePorts(): Promise<Disposable & { readonly first: number }> {
  const count = SITES.length * PORTS_PER_SITE;
  for (;;) {
    const first = 3_000 + count * randomInt(20);
    const server = createServer().listen(first + count - 1, '127.0.0.1');
    const isFree = await once(server, 'listening').then(Boolean, () => false);
    if (isFree) return { first, [Symbol.dispose]: () => void server.close() };
  }
}
