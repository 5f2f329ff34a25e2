// The operations that the gRPC services call on a member. Each delegates to one of its components.
import {
  type Applied,
  type ClusterMember,
  type Outcome,
  type ResultSize,
  readStorageVersion,
} from '../../apply/index.ts';
import type { StoredState } from '../../api/index.ts';
import { ANONYMOUS, type Identity } from '../../auth/index.ts';
import type { CallContext, MemberId } from '../../base/index.ts';
import type { BackendSnapshot } from '../../storage/index.ts';
import type { InternalRaftRequest } from '../../wire/gen/raft-internal.ts';
import type { MemoryGuard } from '../memory/guard.ts';
import type { Leadership } from './leadership.ts';
import type { LinearizableReads } from './linearizable-read.ts';
import type { Waiters } from './proposals.ts';
import type { Proposer } from './proposer.ts';
import type { Reconfiguration } from './reconfiguration.ts';
import { newSha256 } from './sha256.ts';
import type { StateMachine } from './state-machine.ts';

export abstract class MemberServices {
  abstract readonly state: StateMachine;
  abstract readonly memory: MemoryGuard;
  abstract readonly waiters: Waiters;
  abstract readonly proposer: Proposer;
  abstract readonly reads: LinearizableReads;
  abstract readonly reconfiguration: Reconfiguration;
  abstract readonly isLeader: boolean;
  abstract readonly leadership: Leadership;
  /** Set by the data check. */
  beforeCopy: (() => Promise<void>) | undefined;

  get membership() {
    return this.state.membership;
  }

  get store() {
    return this.state.store;
  }

  get leases() {
    return this.state.leaseTable;
  }

  get quota() {
    return this.state.quota;
  }

  stored(): StoredState {
    const { backend, alarms, quota } = this.state;
    return {
      alarms,
      quota,
      sizeBytes: backend.sizeBytes,
      sizeInUseBytes: backend.sizeInUseBytes,
      storageVersion: readStorageVersion(backend.bucket('meta')),
    };
  }

  propose(request: Partial<InternalRaftRequest>, caller?: Identity): Promise<Applied> {
    return this.proposer.propose(request, caller);
  }

  submit(request: Partial<InternalRaftRequest>, outcome: Outcome, caller?: Identity): void {
    this.memory.admit(request, caller ?? ANONYMOUS, this.waiters.size);
    this.proposer.submit(request, outcome, caller);
  }

  admitResult(size: ResultSize): void {
    this.memory.admitResult(size, this.waiters.size);
  }

  /** See `Proposer.proposeAsLeader`. */
  proposeAsLeader(request: Partial<InternalRaftRequest>): Promise<Applied> {
    return this.proposer.proposeAsLeader(request, this.state.auth.rootIdentity);
  }

  linearizableRead(call?: CallContext): Promise<void> {
    return this.reads.notify(call);
  }

  /** Fails the chosen calls' waiting reads, and those of their writes that are known to be in no log. */
  abandonWaiting(error: Error, isChosen: (call: CallContext | undefined) => boolean): void {
    this.reads.abandon(error, isChosen);
    if (!this.proposer.isSuspended) this.waiters.rejectUnproposed(error, isChosen);
  }

  commitBackend(): Promise<void> {
    return this.state.backend.commitNow();
  }

  defragment(): Promise<void> {
    return this.state.backend.defragment();
  }

  /** For a backup or a raft snapshot. @throws StatusError if the data may be corrupt */
  async databaseCopy(): Promise<BackendSnapshot> {
    if (this.beforeCopy !== undefined) await this.beforeCopy();
    return this.state.backend.snapshot();
  }

  readonly newDigest = newSha256;

  addMember(peerUrls: readonly string[], isLearner: boolean): Promise<ClusterMember> {
    return this.reconfiguration.add(peerUrls, isLearner);
  }

  removeMember(id: MemberId, reason?: string): Promise<void> {
    return this.reconfiguration.remove(id, reason);
  }

  /**
   * Waits until the change is also applied locally, so that the member list in the response
   * includes it.
   */
  async promoteMember(id: MemberId, reason?: string): Promise<void> {
    const isLeader = this.isLeader;
    await this.reconfiguration.promote(id, reason);
    if (!isLeader) await this.linearizableRead();
  }

  /** Handles a promotion forwarded by another member. Fails unless this member is the leader. */
  promoteHere(id: MemberId): Promise<void> {
    return this.reconfiguration.promoteHere(id);
  }

  updateMember(id: MemberId, peerUrls: readonly string[], reason?: string): Promise<void> {
    return this.reconfiguration.update(id, peerUrls, reason);
  }

  moveLeader(target: MemberId): Promise<void> {
    return this.leadership.move(target);
  }
}
