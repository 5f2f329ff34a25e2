// Bugs in the handling of slow and stalled disks.
import type { Mutant } from '../mutant.ts';

const SHARED = { like: 'Binnacle only', profiles: ['slow-disk'] };

export const slowDiskMutants: readonly Mutant[] = [
  {
    ...SHARED,
    name: 'slow-leader-stays',
    bug: 'A leader with a slow disk compares itself with followers only on entries it has not sent.',
    file: 'server/member/slow-leader.ts',
    find: 'matchOf(id) >= index',
    replace: 'matchOf(id) > replica.log.lastIndex',
  },
  {
    ...SHARED,
    name: 'slow-leader-flaps',
    bug: 'A leader with a slow disk steps down although no follower is faster.',
    file: 'server/member/slow-leader.ts',
    find: 'matchOf(id) >= index',
    replace: 'matchOf(id) > 0',
  },
  {
    ...SHARED,
    name: 'hung-disk-unreported',
    bug: 'A member whose sync never returns stays ready.',
    file: 'server/member/disk-monitor.ts',
    find: 'return this.waitingMs >= STALL_MS;',
    replace: 'return false;',
  },
];
