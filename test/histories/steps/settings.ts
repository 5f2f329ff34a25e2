// Changes of cluster.yaml, of users and of the release.
import { Client } from '../../../node/src/foundation/client/index.ts';
import { filesAt } from '../checks.ts';
import { deploy, start } from '../operator.ts';
import { PERMISSIONS, type Settings, type Site } from '../site.ts';
import type { World } from '../world.ts';
import { backUp } from './data.ts';
import { isInUse, isPrimary, pick, type Steps } from './step.ts';

export const NEW_KEY = 'openssl rand -hex 32 >> key';

/** Higher than in any earlier file, as the manual says to choose it. */
const next = (site: Site, read: (settings: Settings) => number | undefined): number =>
  1 + Math.max(...site.earlierSettings.map((settings) => read(settings) ?? 0));

async function declare(site: Site, world: World, clients: Settings['clients']): Promise<void> {
  await deploy(site, { clients });
  for (const peer of world.peersOf(site).filter((one) => one !== site)) {
    await peer.copySeed(site);
    peer.write({ clients });
  }
}

function rotate(site: Site, key: 'caGeneration' | 'certificateGeneration'): Promise<void> {
  return deploy(site, { tls: { ...site.settings.tls, [key]: next(site, ({ tls }) => tls[key]) } });
}

const hasTls = (site: Site): boolean => isInUse(site) && site.settings.tls.mode === 'mutual';
const hasLogins = (site: Site): boolean => isPrimary(site) && site.store.requiresLogin;

export const SETTINGS: Steps = {
  scale: {
    applies: isPrimary,
    run: (site) => deploy(site, { members: site.settings.members === 1 ? 3 : 1 }),
  },
  'rotate the CA': {
    setup: { tls: 'mutual' },
    applies: hasTls,
    run: (site) => rotate(site, 'caGeneration'),
  },
  'rotate the certificates': {
    setup: { tls: 'mutual' },
    applies: hasTls,
    run: (site) => rotate(site, 'certificateGeneration'),
  },
  'add a backup key': {
    applies: isPrimary,
    async run(site, world) {
      world.shell(NEW_KEY);
      const all = world.sites.filter(isInUse);
      const others = all.filter((one) => one !== site);
      for (const one of [...others, site]) await deploy(one, { encrypts: true });
      for (const one of all.filter(isPrimary)) await backUp(one, world);
      for (const one of all) one.plainFiles ??= new Set(filesAt(one));
    },
  },
  'leave out the backup key': {
    setup: { encrypts: true },
    applies: (site) => isPrimary(site) && site.plainFiles !== undefined,
    async run(site, world) {
      await backUp(site, world);
      site.write({ encrypts: false });
      await backUp(site, world);
    },
  },
  'declare a client': {
    applies: isPrimary,
    run(site, world, choice) {
      const name = pick(['app', 'billing'], choice);
      const generation = next(site, ({ clients }) => clients[name]?.credentialGeneration);
      const client = { credentialGeneration: generation, permissions: PERMISSIONS };
      return declare(site, world, { ...site.settings.clients, [name]: client });
    },
  },
  'remove a client': {
    setup: { declaresClient: true },
    applies: (site) => isPrimary(site) && site.declared.size > 0,
    run(site, world, choice) {
      const { [pick([...site.declared.keys()], choice)]: _, ...clients } = site.settings.clients;
      return declare(site, world, clients);
    },
  },
  'add a user': {
    setup: { declaresClient: true },
    applies: hasLogins,
    async run(site) {
      const user = `user${Date.now()}`;
      await site.run('ctl', 'user', 'add', `${user}:secret`);
      await site.run('ctl', 'user', 'grant-role', user, 'root');
      site.store.users.push({
        title: `the old password of ${user}`,
        login: { user, password: 'secret' },
      });
    },
  },
  'revoke a password': {
    isRisky: true,
    needs: ['add a user'],
    applies: (site) => hasLogins(site) && site.store.users.length > 0,
    async run(site, world, choice) {
      const credential = site.store.users.shift()!;
      using root = new Client(site.root);
      const { user = '' } = credential.login;
      // A restore of an earlier state of a lost site can have removed the user.
      if (!(await root.auth.users()).includes(user)) return;
      if (choice % 2 === 0) await site.run('ctl', 'user', 'delete', user);
      else {
        const command = site.commandLine(['ctl', 'user', 'passwd', user, '--interactive=false']);
        world.log(`echo other | ${command}`);
        await root.auth.changePassword(user, 'other');
      }
      site.store.revoked.push(credential);
    },
  },
  'apply earlier settings': {
    isRisky: true,
    needs: ['declare a client'],
    applies: (site) => isInUse(site) && site.earlierSettings.length > 1,
    async run(site, _, choice) {
      // That setting starts a drill whenever it is applied.
      const earlier = site.earlierSettings.filter(({ standby }) => standby?.promote !== 'detached');
      site.settings = earlier[Math.floor(((earlier.length - 1) * choice) / 12)]!;
      await deploy(site, {});
      site.archivedSince = undefined;
    },
  },
  upgrade: {
    setup: { startsWithLastRelease: true },
    applies: (site) => isInUse(site) && site.runsLastRelease,
    async run(_, world) {
      world.log('# from here on, with this release');
      for (const site of world.sites.toSorted((a, b) => +isPrimary(a) - +isPrimary(b))) {
        site.runsLastRelease = false;
        if (!isInUse(site)) continue;
        await site.reinstall();
        await start(world, site);
      }
    },
  },
};
