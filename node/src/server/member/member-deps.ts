// The dependencies of a member.
import type { Logger, MemberId, World } from '../../base/index.ts';
import type { SignedTokens } from '../../api/index.ts';
import type { ClusterMember, Membership, ConsistentIndex } from '../../apply/index.ts';
import type { Limits, Log } from '../../raft/index.ts';
import type { HardState } from '../../wire/gen/raft.ts';
import type { Backend, Wal } from '../../storage/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import type { MemberObservers } from './observers.ts';
import type { StateMachine } from './state-machine.ts';
import type { LandmarkFile, OpenedFiles } from '../../integrity/index.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';

/** What `data-dir/open-data-dir.ts` loaded from disk or created. */
export interface Bootstrapped extends OpenedFiles {
  readonly wal: Wal;
  /**
   * Resolves once the whole log is known to be durable. Nothing in it may be exposed to clients or
   * peers before then.
   */
  readonly logConfirmed: Promise<void>;
  readonly backend: Backend;
  readonly openBackend: () => Promise<Backend>;
  readonly consistentIndex: ConsistentIndex;
  readonly membership: Membership;
  readonly log: Log;
  /** As it was at startup. */
  readonly hardState: HardState;
  /** The last entry that is in both the backend and the log. Raft resumes after it. */
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /** The initial members, if this start bootstraps a new cluster. */
  readonly peers: readonly ClusterMember[];
  /** The members of the existing cluster, if this start joins one. */
  readonly remotes: readonly ClusterMember[];
}

export interface MemberDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly boot: Bootstrapped;
  readonly state: StateMachine;
  readonly observers: MemberObservers;
  /** Undefined if simple tokens are used. */
  readonly signedTokens: SignedTokens | undefined;
  readonly onFatal: (error: unknown) => void;
  /** Called when the member has been removed from the cluster and the process should exit. */
  readonly onRemoved: () => void;
  readonly landmarks: LandmarkFile;
  readonly raftLimits?: Partial<Limits> | undefined;
  readonly calls: Pick<PeerCalls, 'get' | 'peerReport' | 'landmarks' | 'hashKv'>;
  /** Forwards a learner promotion to the leader's peer port. */
  readonly promoteOnLeader: (leader: ClusterMember, id: MemberId) => Promise<void>;
}
