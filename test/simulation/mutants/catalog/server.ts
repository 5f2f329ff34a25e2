// Bugs in how raft, the disk and the state machine interact.
import type { Mutant } from '../mutant.ts';

export const serverMutants: readonly Mutant[] = [
  {
    name: 'answered-before-sync',
    bug: 'A follower acknowledges entries and votes before they are durable.',
    like: 'textbook',
    profiles: ['crash'],
    file: 'server/member/raft-loop.ts',
    find: 'const sentAsLeader = this.isLeader;',
    replace: 'const sentAsLeader = true;',
  },
  {
    name: 'read-of-the-local-store',
    bug: 'A linearizable Range is served from the local store without ReadIndex.',
    like: 'textbook',
    profiles: ['network'],
    file: 'api/kv.ts',
    find: 'return member.linearizableRead().then(() => respond(request, call));',
    replace: 'return respond(request, call);',
  },
  {
    name: 'read-not-waiting-for-apply',
    bug: 'A confirmed read does not wait until the member has applied up to the read index.',
    like: 'textbook',
    profiles: ['network'],
    file: 'server/member/linearizable-read.ts',
    find: 'if (entry.index > appliedIndex) open.push(entry);',
    replace: 'if (entry.index > appliedIndex + 1_000_000) open.push(entry);',
  },
  {
    name: 'read-takes-an-earlier-answer',
    bug: 'A read uses the response to a ReadIndex request that was sent before the read arrived.',
    like: 'etcd #20418',
    profiles: ['mutants/scenarios/slow-links.json', 'network'],
    file: 'server/member/linearizable-read.ts',
    find: 'this.waiting.push({ resolve, reject });',
    replace: '((this.request?.readers ?? this.waiting) as Reader[]).push({ resolve, reject });',
  },
  {
    name: 'applied-twice',
    bug: 'The applied index is saved one commit later than the data it covers.',
    like: 'textbook',
    profiles: ['crash', 'single'],
    file: 'storage/backend/backend.ts',
    find: `    this.options.beforeCommit?.();
    this.batch.restart();
    const { onCommit } = this.options;
    const record = () => this.checkpoint?.record(this.database);
    if (onCommit === undefined) return this.database.commit(record);`,
    replace: `    this.batch.restart();
    const { onCommit } = this.options;
    const record = () => this.checkpoint?.record(this.database);
    const committed = this.database.commit(record);
    this.options.beforeCommit?.();
    if (onCommit === undefined) return committed;`,
  },
  {
    name: 'entry-skipped-after-crash',
    bug: 'The stored applied index is ahead of the data, so a restart skips an entry.',
    like: 'etcd #13766',
    profiles: ['crash', 'single'],
    file: 'apply/consistent-index.ts',
    find: 'meta.put(INDEX_KEY, bytesFrom(this.index));',
    replace: 'meta.put(INDEX_KEY, bytesFrom(this.index + 1));',
  },
  {
    name: 'snapshot-recorded-early',
    bug: 'The WAL records a snapshot before its database is durable.',
    like: 'textbook',
    profiles: ['snapshot'],
    file: 'server/member/snapshots.ts',
    find: '    await state.backend.commitNow();\n',
    replace: '',
  },
  {
    name: 'snapshot-under-a-later-index',
    bug: 'A snapshot is sent with the current applied index instead of the index that it contains.',
    like: 'textbook',
    profiles: ['snapshot'],
    file: 'server/member/snapshots.ts',
    find: "const { index, term, confState } = positionIn((key) => snapshot.get('meta', key));",
    replace: `const { term, confState } = positionIn((key) => snapshot.get('meta', key));
    const index = state.appliedIndex;`,
  },
  {
    name: 'snapshot-without-members',
    bug: 'A member that restores a snapshot keeps its old member list.',
    like: 'textbook',
    profiles: ['membership'],
    file: 'server/member/state-machine.ts',
    find: '    this.membership.recover(backend);\n',
    replace: '',
  },
  {
    name: 'leader-with-stuck-disk-renews',
    bug: 'A leader with a stalled disk keeps renewing leases until its ready loop learns that it has been replaced.',
    like: 'etcd #15247',
    profiles: ['regressions/lease-12.json', 'clock'],
    file: 'server/member/member.ts',
    find: "return this.isLeader && this.node.raft.role === 'leader' && !this.clock.wasPaused;",
    replace: 'return this.isLeader && !this.clock.wasPaused;',
  },
];
