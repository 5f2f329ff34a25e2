// What the router needs. The simulation provides the same interfaces as a real process.
import type { Clock, Logger, MemberId, Random } from '../../../foundation/base/index.ts';
import type { Message } from '../../../foundation/wire/gen/raft.ts';
import type { OutgoingSnapshot, PeerMetrics } from '../options.ts';
import type { Lane, Timing } from './packets.ts';

/** Direct connections to each peer. Delivery is best effort, and a proposal is never repeated. */
export interface DirectTransport {
  /** Must drop a packet rather than deliver it to a peer that has no router. */
  transmit(message: Message, lane: Lane): void;
  sendSnapshot(snapshot: OutgoingSnapshot): Promise<boolean>;
  cancelStalledSnapshots?(id: MemberId): void;
  /** Never rejects. */
  hostResponds(id: MemberId): Promise<boolean>;
  addRemote(id: MemberId, urls: readonly string[]): void;
  addPeer(id: MemberId, urls: readonly string[]): void;
  updatePeer(id: MemberId, urls: readonly string[]): void;
  removePeer(id: MemberId): void;
  /** True for peers, and for members that have introduced themselves with their URLs. */
  hasChannel(id: MemberId): boolean;
  activeSince(id: MemberId): number;
  canSend(id: MemberId): boolean;
  /** Whether the peer is connected and is known to have no router. */
  lacksRouter(id: MemberId): boolean;
}

export interface RoutedMember {
  readonly localId: MemberId;
  readonly leader: MemberId;
  readonly config: Timing;
  readonly world: { readonly clock: Clock; readonly random: Random };
  readonly logger: Logger;
  readonly progress: {
    readonly diskStalledMs: number;
    isDamaged(id: MemberId): boolean;
    seesStalled(id: MemberId): boolean;
    isWaitingFor(id: MemberId): boolean;
  };
  readonly preferredLeader: { readonly isAnnounced: boolean };
  readonly membership: { isRemoved(id: MemberId): boolean };
  readonly positions: { receive(from: MemberId, position: Pick<Message, 'term' | 'index'>): void };
  readonly snapshots: {
    receive(index: number, database: AsyncIterable<Uint8Array>): Promise<unknown>;
  };
  receive(messages: readonly Message[]): void;
  peerDown(id: MemberId): void;
  reportUnreachable(id: MemberId): void;
  reportSnapshot(id: MemberId, ok: boolean): void;
}

export interface RoutedRequest {
  readonly path: string;
  readonly body: Uint8Array;
}

export interface RoutedResponse {
  readonly status: number;
  readonly body: Uint8Array;
}

export interface RouterDeps {
  readonly member: RoutedMember;
  readonly direct: DirectTransport;
  readonly metrics?: PeerMetrics | undefined;
  /** Serves a request from another member. */
  serve(request: RoutedRequest): Promise<RoutedResponse>;
}
