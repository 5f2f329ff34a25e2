// Bugs in the evidence of lost state, with the default --vouch-timeout.
import type { Mutant } from '../mutant.ts';

const like = 'Binnacle only';

export const lostStateMutants: readonly Mutant[] = [
  {
    name: 'evidence-times-out',
    bug: 'A member that is known to have lost state stops waiting for an unreachable peer.',
    like,
    file: 'store/raft/disk-check.ts',
    find: 'this.evidence !== undefined || this.strangers.size > 0',
    replace: 'this.strangers.size > 0',
    profiles: ['amnesia-default'],
  },
  {
    name: 'positions-ignored',
    bug: 'A member ignores that a peer has seen a later state of its disk.',
    like: 'etcd',
    file: 'store/raft/disk-check.ts',
    find: 'acknowledgement ?? positionLoss(report, this.state)',
    replace: 'acknowledgement',
    profiles: ['search/default-rollback'],
  },
  {
    name: 'restart-forgets-loss',
    bug: 'A member that restarts before it has caught up forgets that it has lost state.',
    like,
    file: 'store/server/data-dir/start-state.ts',
    find: '    joined,\n    loss: lost?.evidence,',
    replace: '    joined,\n    loss: undefined,',
    profiles: ['search/default-wipe'],
  },
  {
    name: 'late-peer-unqueried',
    bug: 'After its timeout, a member votes for a returning peer before it has the report of that peer.',
    like,
    file: 'store/raft/disk-check.ts',
    find: '!this.isCollecting && heard.size > timeoutTicks',
    replace: '!this.isCollecting',
    profiles: ['search/default-late-peer'],
  },
  {
    name: 'position-ahead-of-disk',
    bug: 'A member announces entries that a power failure can still take, and then believes that its disk is stale.',
    like,
    file: 'store/raft/state.ts',
    find: 'index: Math.min(this.log.committed, this.log.durable)',
    replace: 'index: this.log.committed',
    profiles: ['search/default-intact-snapshot', 'search/default-intact'],
  },
];
