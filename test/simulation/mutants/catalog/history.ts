// Bugs that let a member give up or vote against the writes on its own disk.
import type { Mutant } from '../mutant.ts';

const common = { like: 'Binnacle only', profiles: ['history'] };

export const historyMutants: readonly Mutant[] = [
  {
    ...common,
    name: 'history-not-compared',
    bug: "A returning member accepts a leader's snapshot without comparing their histories.",
    file: 'store/integrity/history/history-check.ts',
    find: 'if (conflict !== undefined) return conflictText(conflict);',
    replace: '',
  },
  {
    ...common,
    name: 'history-compares-only-terms',
    bug: 'Two histories with the same indexes and terms count as one.',
    file: 'store/integrity/history/landmarks.ts',
    find: 'return one.index === other.index && one.checksum !== other.checksum;',
    replace: 'return false;',
  },
  {
    ...common,
    name: 'rebuilt-from-another-history',
    bug: 'A damaged member copies the database of a peer whose history contradicts its own log.',
    file: 'store/integrity/data-check/download.ts',
    find: 'await this.requireSameHistory(url);',
    replace: '',
  },
  {
    ...common,
    name: 'vote-against-own-database',
    bug: 'A member whose log has lost its end votes for a candidate that lacks entries of its database.',
    file: 'store/raft/eligibility.ts',
    find: 'return mayContain(last, options.stored) && mayContain(last, gate.committedId);',
    replace: 'return true;',
  },
];
