// Bugs that let a starting member act on an outdated member list.
import type { Mutant } from '../mutant.ts';

const like = 'Binnacle only';

export const memberListMutants: readonly Mutant[] = [
  {
    name: 'torn-write-hides-changes',
    bug: 'After a torn write, a member campaigns on a list that is two changes old.',
    like: 'etcd',
    file: 'store/integrity/files/recover-log.ts',
    find: 'changes[lastProposed - 1]?.index ?? recorded',
    replace: 'recorded',
    profiles: ['search/replace-torn'],
  },
  {
    name: 'restart-forgets-join',
    bug: 'An emptied member that restarts before it has caught up trusts an earlier member list.',
    like,
    file: 'store/server/data-dir/start-state.ts',
    find: 'hasLedAlone(disk) ? undefined : disk.joined',
    replace: 'undefined',
    profiles: ['search/wipe-shrunk-unchecked', 'search/wipe-grown-unchecked'],
  },
  {
    name: 'campaign-during-replay',
    bug: 'An emptied member campaigns on the list from when it was the only voter.',
    like,
    file: 'store/raft/eligibility.ts',
    find: '  if (state.join.mayBeOutdated) return false;\n',
    replace: '',
    profiles: ['search/wipe-grown-unchecked'],
  },
  {
    name: 'larger-list-counts-as-later',
    bug: 'An emptied member campaigns on a list that still has a removed member.',
    like,
    file: 'store/raft/join.ts',
    find: '!hasLaterChange && voters.size + learners.size > ids.length',
    replace: 'false',
    profiles: ['search/wipe-shrunk-unchecked'],
  },
];
