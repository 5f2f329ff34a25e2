// What the checks need from the member that runs them.
import type { ClusterMember, ConsistentIndex, Membership } from '../apply/index.ts';
import type { ClusterId, Logger, MemberId, World } from '../../foundation/base/index.ts';
import type { DataPaths, ServerConfig } from '../server-flags/index.ts';
import type { EntryId } from '../raft/index.ts';
import type { Backend, MvccStore, SnapshotFiles } from '../storage/index.ts';
import type { AlarmRequest } from '../../foundation/wire/gen/rpc.ts';
import type { Route } from '../../foundation/wire/route.ts';
import type { PeerResponse, RouteRequest } from '../peer/index.ts';
import type { LandmarkFile } from './history/landmark-file.ts';
import type { Landmark } from './history/landmarks.ts';
import type { Reply } from './stale-disk-check/stale-disk-check.ts';

export interface PeerHash {
  readonly hash: number;
  readonly compactRevision: number;
  /** The peer's current revision. */
  readonly revision: number;
}

/** What a comparison of HashKV results needs. */
export interface HashedMember extends Pick<
  CheckedMember,
  'localId' | 'isLeader' | 'logger' | 'linearizableRead' | 'propose'
> {
  readonly config: Pick<ServerConfig, 'corruptCheckTimeMs' | 'compactHashCheckTimeMs'> & {
    readonly featureGates: Pick<ServerConfig['featureGates'], 'compactHashCheck'>;
  };
  readonly world: Pick<World, 'clock'>;
  readonly store: Pick<MvccStore, 'revision' | 'compactRevision' | 'hashKv' | 'hashes'>;
  readonly membership: Pick<Membership, 'clusterId' | 'list'>;
}

export type HashQueries = Pick<PeerQueries, 'hashKv'>;

/** Each query rejects if the peer is unreachable. */
export interface PeerQueries {
  get(url: string, route: Route): Promise<{ readonly body: string }>;
  peerReport(peer: ClusterMember, clusterId: ClusterId, about: MemberId): Promise<Reply>;
  landmarks(peer: Pick<ClusterMember, 'peerUrls'>, id: ClusterId): Promise<Landmark[] | undefined>;
  hashKv(peer: ClusterMember, clusterId: ClusterId, revision: number): Promise<PeerHash>;
  /** Resolves for any HTTP status. */
  call(route: Route, urls: readonly string[], request: RouteRequest): Promise<PeerResponse>;
}

export interface OpenedFiles {
  readonly paths: DataPaths;
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
  readonly files: SnapshotFiles;
  /** `report` is called for each damaged page that is found in any backend of the member. */
  readonly damage: { report?: (error: Error) => void };
  /** The last entry in the database at startup. After a power failure, the log may lack it. */
  readonly stored: EntryId;
  readonly snapshotIndex: number;
  /** All members known from the disk, the bootstrap plan or the command that starts this member. */
  readonly members: readonly ClusterMember[];
}

interface CheckDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly state: {
    readonly backend: Backend;
    readonly store: MvccStore;
    readonly auth: { readonly revision: number };
    readonly membership: Membership;
    readonly consistentIndex: ConsistentIndex;
  };
}

export interface HistoryDeps extends CheckDeps {
  readonly boot: OpenedFiles;
  readonly landmarks: LandmarkFile;
  readonly calls: Omit<PeerQueries, 'call' | 'hashKv'>;
  readonly onFatal: (error: unknown) => void;
}

export interface CheckedMember extends CheckDeps {
  readonly localId: MemberId;
  readonly leader: MemberId;
  readonly isLeader: boolean;
  readonly store: MvccStore;
  readonly membership: Membership;
  readonly snapshots: {
    readonly isInstalling: boolean;
    suspend(): Promise<number>;
    resume(): void;
  };
  readonly history: { landmarks(): Landmark[] };
  readonly leadership: { transferAway(): Promise<unknown> };
  linearizableRead(): Promise<unknown> | undefined;
  propose(request: { alarm: AlarmRequest }): Promise<unknown>;
}
