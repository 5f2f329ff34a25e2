// Bugs in the handling of slow and stalled disks.
import type { Mutant } from '../mutant.ts';

const SHARED = { like: 'Binnacle only', profiles: ['slow-disk'] };

export const slowDiskMutants: readonly Mutant[] = [
  {
    ...SHARED,
    name: 'slow-leader-stays',
    bug: 'A leader with a slow disk never hands over.',
    file: 'store/server/member/slow-leader.ts',
    find: 'void this.transfer(target)',
    replace: 'return',
  },
  {
    ...SHARED,
    name: 'slow-leader-flaps',
    bug: 'A leader with a slow disk steps down although no follower is faster.',
    file: 'store/server/member/slow-leader.ts',
    find: ' && this.isQuorumFaster',
    replace: '',
  },
  {
    ...SHARED,
    name: 'hung-disk-unreported',
    bug: 'A member whose sync never returns stays ready.',
    file: 'store/server/member/disk-monitor.ts',
    find: 'return this.waitingMs >= STALL_MS;',
    replace: 'return false;',
  },
];
