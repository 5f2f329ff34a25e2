// Bugs in detecting and repairing a damaged database. docs/design/data-check.md has the invariants.
import type { Mutant } from '../mutant.ts';

const like = 'Binnacle only';
const foundBy = (scenario: string) => ({ like, profiles: [`mutants/scenarios/${scenario}.json`] });

export const dataCheckMutants: readonly Mutant[] = [
  {
    ...foundBy('rot-running'),
    name: 'page-checksum-ignored',
    bug: 'Pages are used without verifying their checksum.',
    file: 'store/storage/backend/page-store.ts',
    find: 'this.verify(id, checksum, bytes);',
    replace: '',
  },
  {
    ...foundBy('rot-running'),
    name: 'backup-of-damaged-pages',
    bug: 'A snapshot passes pages on without verifying them.',
    file: 'store/storage/backend/copy.ts',
    find: 'store.checked(ref, page, this.ofRootTree.has(id));',
    replace: ';',
  },
  {
    ...foundBy('rot-split'),
    name: 'outvoted-member-is-rebuilt',
    bug: 'A member takes being outvoted as evidence of damage (invariant 1).',
    file: 'store/integrity/data-check/integrity.ts',
    find: 'new DataCheck(member, calls, scrubber, own)',
    replace:
      'new DataCheck(member, calls, scrubber, { ...own, onNoMajority: (why) => scrubber.report(why) })',
  },
  {
    ...foundBy('rot-backup'),
    name: 'snapshot-of-unchecked-data',
    bug: 'A member provides pages without a checksum before it has compared them (invariant 1).',
    file: 'store/integrity/data-check/integrity.ts',
    find: 'await check.verify()',
    replace: "'verified'",
  },
  {
    ...foundBy('rot-crash'),
    name: 'rebuild-needs-a-majority',
    bug: 'An intact member provides no copy unless a majority confirms it (invariant 2).',
    file: 'store/integrity/data-check/integrity.ts',
    find: 'await scrubber.isCovered()',
    replace: 'false',
  },
  {
    ...foundBy('rot-running'),
    name: 'member-stops-without-a-copy',
    bug: 'A damaged member stops before it has a copy (invariant 2).',
    file: 'store/integrity/data-check/repair.ts',
    find: 'await download.fromAny(urls, { minIndex, isChosen: false })',
    replace: 'true',
  },
  {
    ...foundBy('rot-running'),
    name: 'rebuild-discards-the-evidence',
    bug: 'A rebuild overwrites the damaged database.',
    file: 'store/integrity/data-check/install.ts',
    find: 'await quarantine.keepDatabase();',
    replace: '',
  },
  {
    ...foundBy('rot-backup'),
    name: 'data-check-ignores-values',
    bug: 'The data check hashes revisions, but not their values (invariant 4).',
    file: 'store/integrity/data-check/hasher.ts',
    find: 'crc32c(crc32c(this.hash, key), selected)',
    replace: 'crc32c(this.hash, key)',
  },
  {
    ...foundBy('slow-compaction'),
    name: 'data-check-hashes-compacted-records',
    bug: 'The data check includes records that only some members have removed so far (invariant 4).',
    file: 'store/integrity/data-check/hasher.ts',
    find: 'store.outlives(compactRevision, key, value) ? value : undefined',
    replace: 'value',
  },
  {
    ...foundBy('slow-compaction'),
    name: 'data-check-across-writes',
    bug: 'The data check compares state that members read at different indexes.',
    file: 'store/integrity/data-check/comparer.ts',
    find: "isComparable ? vote : 'changed'",
    replace: 'vote',
  },
];
