// The dependencies of a member.
import type { Logger, MemberId, World } from '../../../foundation/base/index.ts';
import type { SignedTokens } from '../../api/index.ts';
import type { ClusterMember, Membership, ConsistentIndex } from '../../apply/index.ts';
import type { Limits } from '../../raft/index.ts';
import type { Backend, Wal } from '../../storage/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import type { StartState } from '../data-dir/start-state.ts';
import type { MemberObservers } from './observers.ts';
import type { StateMachine } from './state-machine.ts';
import type { LandmarkFile, OpenedFiles, PositionFile } from '../../integrity/index.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';

/** What `data-dir/open-data-dir.ts` loaded from disk or created. */
export interface Bootstrapped extends OpenedFiles, StartState {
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
  readonly positions: PositionFile;
  readonly raftLimits?: Partial<Limits> | undefined;
  readonly calls: Pick<PeerCalls, 'get' | 'peerReport' | 'landmarks' | 'hashKv'>;
  /** Forwards a learner promotion to the leader's peer port. */
  readonly promoteOnLeader: (leader: ClusterMember, id: MemberId) => Promise<void>;
}
