// Storage bugs: the WAL, the database, compaction, defragmentation and crash recovery.
import type { Mutant } from '../mutant.ts';

export const storageMutants: readonly Mutant[] = [
  {
    name: 'wal-not-synced',
    bug: 'The WAL is written but never synced.',
    like: 'textbook',
    profiles: ['crash'],
    file: 'store/storage/wal/wal.ts',
    find: '        if (batch.mustSync) await this.sync(batch.mayBlock, writtenMs);\n',
    replace: '',
  },
  {
    name: 'segment-name-not-synced',
    bug: 'The WAL directory is not synced after switching to a new segment.',
    like: 'etcd #22340',
    profiles: ['crash'],
    file: 'store/storage/wal/wal.ts',
    find: `    await this.disk.syncDirectory(this.directory);
    this.segments.push(next);`,
    replace: '    this.segments.push(next);',
  },
  {
    name: 'wal-checksum-ignored',
    bug: 'A corrupt WAL record is accepted as valid.',
    like: 'textbook',
    profiles: ['mutants/scenarios/flipped-log.json', 'corruption'],
    file: 'store/storage/wal/segment-reader.ts',
    find: '} else if (crc !== expected) {',
    replace: '} else if (crc === undefined) {',
  },
  {
    name: 'meta-before-pages',
    bug: 'A commit’s meta page is written before the pages it points to are synced.',
    like: 'textbook',
    profiles: ['crash'],
    file: 'store/storage/backend/write-commit.ts',
    find: `  await file.datasync();
  const id = meta.txid % 2;`,
    replace: '  const id = meta.txid % 2;',
  },
  {
    name: 'pages-freed-early',
    bug: 'Pages released by a commit are reused before it is durable and while snapshots still read them.',
    like: 'textbook',
    profiles: ['single', 'crash'],
    file: 'store/storage/backend/free-pages.ts',
    find: '      this.pending.push(id);\n',
    replace: '      this.free.add(id);\n',
  },
  {
    name: 'defragmented-without-index',
    bug: 'Defragmentation swaps in a file that has the latest changes but not the matching applied index.',
    like: 'etcd #14685',
    profiles: ['mutants/scenarios/crashed-defragmentation.json', 'single', 'crash'],
    file: 'store/storage/backend/defragmentation.ts',
    find: `    options.beforeCommit?.();
    copy.finish();`,
    replace: '    copy.finish();',
  },
  {
    name: 'defragmentation-forgets-writes',
    bug: 'Writes made during defragmentation are not copied to the new file.',
    like: 'textbook',
    profiles: ['single', 'crash'],
    file: 'store/storage/backend/live-copy.ts',
    find: '      progress.journal.add(latin1FromBytes(key));\n',
    replace: '      return;\n',
  },
  {
    name: 'tombstone-compacted',
    bug: 'A compaction removes a tombstone at its own revision, which a watch from that revision must see.',
    like: 'etcd #19179',
    profiles: ['calm'],
    file: 'store/storage/mvcc/key-index.ts',
    find: 'const stays = !pool.isTombstone(record) || pool.mainOf(record) === main;',
    replace: 'const stays = !pool.isTombstone(record);',
  },
  {
    name: 'revision-decreases',
    bug: 'After a restart, the store’s revision ignores deletions.',
    like: 'etcd #17780',
    profiles: ['single', 'crash'],
    file: 'store/storage/mvcc/restore.ts',
    find: '      state.revision = loader.add(bytes, start, valueStart, end);',
    replace:
      '      const main = loader.add(bytes, start, valueStart, end);\n      if (valueStart - start === 17) state.revision = main;',
  },
  {
    name: 'stale-checkpoint-used',
    bug: 'An index checkpoint is used although the database has later commits.',
    like: 'textbook',
    profiles: ['checkpoint'],
    file: 'store/storage/backend/checkpoint-match.ts',
    find: `      if (pages.decode(body, id, meta.highWater)) {
        const free = pages.toPageSet();`,
    replace: `      if (pages.decode(body, id, meta.highWater) || position === file.size()) {
        const free = new PageSet();`,
  },
  {
    name: 'checkpoint-checksum-ignored',
    bug: 'A damaged index checkpoint is accepted as valid.',
    like: 'textbook',
    profiles: ['checkpoint'],
    file: 'store/storage/backend/checkpoint-format.ts',
    find: '    if (crc !== readU32(bytes, 4)) return;\n',
    replace: '',
  },
  {
    name: 'checkpoint-rewrite-forgets-writes',
    bug: 'Writes made while the index checkpoint is rewritten are missing from the new file.',
    like: 'textbook',
    profiles: ['checkpoint'],
    file: 'store/storage/backend/checkpoint.ts',
    find: '[...carried.all(), next.commitFrame(database)]',
    replace: '[next.commitFrame(database)]',
  },
  {
    name: 'checkpoint-forgets-leases',
    bug: 'Keys loaded from the index checkpoint are not attached to their leases.',
    like: 'textbook',
    profiles: ['checkpoint'],
    file: 'store/storage/mvcc/index-loader.ts',
    find: 'this.batchLeases[this.count] = record.lease;',
    replace: 'this.batchLeases[this.count] = NO_LEASE;',
  },
  {
    name: 'compacted-read-in-txn',
    bug: 'A transaction that reads a compacted revision fails only after it is partly applied.',
    like: 'etcd #18667',
    profiles: ['calm'],
    file: 'store/apply/txn-plan.ts',
    find: 'checkRetained(op.requestRange.revision || view.revision, view.firstRevision, view.revision);',
    replace: ';',
  },
  {
    name: 'recreated-key-keeps-version',
    bug: 'A deleted and recreated key keeps its old create revision and version.',
    like: 'textbook',
    profiles: ['calm'],
    file: 'store/storage/mvcc/key-index.ts',
    find: '    if (pool.isTombstone(newest)) this.push(newest, main, sub, main, 1);\n    else this.push(',
    replace: '    this.push(',
  },
  {
    name: 'empty-delete-takes-a-revision',
    bug: 'A transaction that changes nothing advances the revision.',
    like: 'textbook',
    profiles: ['calm'],
    file: 'store/storage/mvcc/store.ts',
    find: '    if (txn.changeCount === 0) return;\n    const revision',
    replace: '    const revision',
  },
  {
    name: 'count-stops-at-limit',
    bug: 'The count of a range is capped at its limit.',
    like: 'textbook',
    profiles: ['calm'],
    file: 'store/storage/mvcc/read.ts',
    find: 'return cut ? index.count(from, to, revision) : visited;',
    replace: 'return visited;',
  },
  {
    name: 'nested-compare-sees-writes',
    bug: 'The comparisons of a nested transaction see the outer transaction’s writes.',
    like: 'textbook',
    profiles: ['calm'],
    file: 'store/apply/txn.ts',
    find: '  const work = run(txn, actions, returnsKeys);\n',
    replace: `  const work = (function* () {
    for (const [at, op] of (response.succeeded ? request.success : request.failure).entries()) {
      const slot = response.responses[at];
      const late = op.requestTxn && (yield* planTxn(txn, leases, op.requestTxn));
      if (late) slot.responseTxn = { ...late.response, header: headerAt(0) };
      yield* run(txn, late?.actions ?? [{ op, slot }], returnsKeys);
    }
  })();
`,
  },
  {
    name: 'previous-value-is-the-new-one',
    bug: 'A put with prev_kv returns the new value.',
    like: 'textbook',
    profiles: ['calm'],
    file: 'store/apply/txn.ts',
    find: 'returnsPrevious ? before : undefined',
    replace: 'returnsPrevious ? txn.range(key, undefined).kvs[0] : undefined',
  },
];
