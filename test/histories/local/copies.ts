// Older copies of the data directories are put back, as from a snapshot of a machine.
import { join } from 'node:path';
import { contains } from '../model.ts';
import { start } from '../operator.ts';
import { hasThree, isPrimary, type Steps } from '../steps/step.ts';
import type { World } from '../world.ts';
import { disksIn, membersIn, type LocalSite } from './site.ts';

type Copy = 'copy' | 'older-copy';

function putBack(site: LocalSite, world: World, copy: Copy, disks: readonly string[]): void {
  for (const disk of disks) {
    const path = `${membersIn(site)}/${disk}`;
    world.shell(`rm -rf ${path} && cp -a ${site.name}/${copy}/${disk} ${path}`);
  }
}

const membersOf = (site: LocalSite, copy: Copy): string[] => disksIn(join(site.directory, copy));

export const COPIES: Steps<LocalSite> = {
  'copy the disks': {
    applies: isPrimary,
    async run(site, world) {
      const { name, store } = site;
      const copied = store.latest;
      // After the next write, every member has this one.
      await world.nextWrite(site);
      await site.run('stop');
      world.shell(`rm -rf ${name}/older-copy`);
      if (site.copied !== undefined) world.shell(`mv ${name}/copy ${name}/older-copy`);
      world.shell(`rm -rf ${name}/copy && cp -a ${membersIn(site)} ${name}/copy`);
      site.copied = copied;
      await start(world, site);
    },
  },
  'put back the copied disks': {
    isRisky: true,
    needs: ['copy the disks'],
    applies: (site) => isPrimary(site) && site.copied !== undefined,
    async run(site, world, choice) {
      const { copied } = site;
      await site.run('stop');
      world.shell(`rm -rf ${membersIn(site)} && cp -a ${site.name}/copy ${membersIn(site)}`);
      // The machines of the members need not have been copied at the same time.
      const [, ...others] = membersOf(site, 'copy');
      const older = membersOf(site, 'older-copy').filter((disk) => others.includes(disk));
      putBack(site, world, 'older-copy', older.slice(0, choice % 3));
      await start(world, site);
      await world.goesBack(site, 'the copy', (state) => contains(state, copied!));
      site.archivedSince = undefined;
    },
  },
  'put back some copied disks': {
    isRisky: true,
    needs: ['copy the disks'],
    setup: { members: 3 },
    applies: (site) => hasThree(site) && site.copied !== undefined,
    async run(site, world, choice) {
      const current = site.store.latest;
      const disks = membersOf(site, 'copy').slice(0, 1 + (choice % 2));
      await world.nextWrite(site);
      await site.run('stop');
      putBack(site, world, 'copy', disks);
      if (choice >= 8) world.shell(`rm -f ${site.name}/.binnacle/progress.json`);
      await start(world, site);
      // Two disks can have had the only copies of the last write.
      if (disks.length > 1)
        await world.goesBack(site, 'the third disk', (to) => contains(to, current));
      site.archivedSince = undefined;
    },
  },
};
