// What the rest of a member does when its state machine has applied an entry.
import { confStateOf, type Applied } from '../../apply/index.ts';
import { EtcdError, type Listeners, type StepDown } from '../../../foundation/base/index.ts';
import type { Timekeeper } from '../../lease/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { ConfState } from '../../../foundation/wire/gen/raft.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { MemoryGuard } from '../memory/guard.ts';
import type { ApplyWait } from './apply-wait.ts';
import type { LinearizableReads } from './linearizable-read.ts';
import type { MemberDeps } from './member-deps.ts';
import type { Peers } from './peers.ts';
import { neverSent, type Waiters } from './proposals.ts';
import type { Proposer } from './proposer.ts';
import type { Reconfiguration } from './reconfiguration.ts';
import type { StateEvents } from './state-events.ts';

interface AffectedMember {
  readonly replica: Replica;
  readonly peers: Peers;
  readonly waiters: Waiters;
  readonly proposer: Proposer;
  readonly reads: LinearizableReads;
  readonly applyWait: ApplyWait;
  readonly reconfiguration: Reconfiguration;
  readonly timekeeper: Timekeeper;
  readonly memory: MemoryGuard;
  readonly onStepDown: Listeners<StepDown>;
  raiseNoSpace(): Promise<void>;
}

export class ApplyEffects implements StateEvents {
  /** The voters and learners as of the last applied entry. */
  confState: ConfState;
  private readonly deps: MemberDeps;
  private readonly member: AffectedMember;
  private readonly wake: () => void;
  private hasSteppedDown: boolean;
  private readonly firstCommitListeners: (() => void)[] = [];

  constructor(deps: MemberDeps, member: AffectedMember, wake: () => void) {
    this.deps = deps;
    this.member = member;
    this.wake = wake;
    this.hasSteppedDown = deps.state.stepDown.current !== undefined;
    this.confState = confStateOf(deps.state.membership.list());
  }

  onFirstCommit(callback: () => void): void {
    this.firstCommitListeners.push(callback);
  }

  membersChanged(members: ConfState): void {
    this.confState = members;
    this.member.replica.setMembers(members);
    this.member.reconfiguration.onMembersChanged();
    this.wake();
  }

  get transport() {
    return this.member.peers.transport;
  }

  selfRemoved(): void {
    const { world, config, onRemoved } = this.deps;
    // Keep running briefly so that the other members receive the acknowledgement of this entry.
    world.clock.after(config.heartbeatIntervalMs * 10, () => onRemoved());
  }

  firstCommitInTerm(term: number): void {
    const { proposer, replica, timekeeper } = this.member;
    proposer.onTermApplied(term);
    // With a backlog, this can be an earlier term. Lease timers must not start then, because the
    // revocations of that term have not been applied yet.
    if (replica.isLeader && term === replica.status.term)
      timekeeper.startTerm(this.deps.config.electionTimeoutMs);
    for (const listener of this.firstCommitListeners.splice(0)) listener();
  }

  isAwaited(requestId: bigint, request: InternalRaftRequest): boolean {
    const { waiters, memory } = this.member;
    const waiter = waiters.get(requestId);
    if (waiter === undefined) return false;
    if (memory.coversResult(request, waiter.call)) return true;
    // The write is applied all the same, so the error must leave its outcome open.
    waiters.reject(requestId, new EtcdError('Timeout'));
    return false;
  }

  applied(requestId: bigint, applied: Applied): void {
    this.member.waiters.resolve(requestId, applied);
  }

  quotaExceeded(requestId: bigint, applied: Applied): void {
    const { waiters } = this.member;
    waiters.unfence(requestId);
    void this.member.raiseNoSpace().then(() => waiters.resolve(requestId, applied));
  }

  progressed(): void {
    const stepDown = this.deps.state.stepDown.current;
    if (stepDown !== undefined && !this.hasSteppedDown) {
      this.hasSteppedDown = true;
      // A read that waits for this entry may have begun after a write to the successor.
      this.member.reads.abandon(neverSent(), () => true);
      this.member.onStepDown.emit(stepDown);
    }
    this.member.reads.onApplied();
    this.member.applyWait.onApplied(this.deps.state.appliedIndex);
  }
}
