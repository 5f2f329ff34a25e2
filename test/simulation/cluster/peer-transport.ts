// Replaces the peer module in the simulation. It encodes raft messages, sends them over the
// simulated network, and reports unreachable peers as the real transport does.
import { assert, concatBytes, type MemberId } from '../../../node/src/foundation/base/index.ts';
import type { MemberTransport, Member } from '../../../node/src/store/server/index.ts';
import {
  isPacket,
  PacketType,
  type DirectTransport,
  type Lane,
} from '../../../node/src/store/peer/index.ts';
import { decode, encode } from '../../../node/src/foundation/wire/index.ts';
import { Message, MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import type { ProcessClock } from '../world/clock.ts';
import type { Network } from '../world/network.ts';
import type { Directory, Endpoint } from './directory.ts';

/** How often connection state is polled. */
const LOOK_MS = 100;
const SNAPSHOT_CHUNK_TIMEOUT_MS = 5_000;
/** The CPU time to decrypt, store and apply what a member receives. */
const CPU_MS_PER_BYTE = 20 / 1e6;

type OutgoingSnapshot = Parameters<MemberTransport['sendSnapshot']>[0];

export interface TransportParts {
  readonly host: string;
  readonly clusterId: bigint;
  readonly clock: ProcessClock;
  readonly network: Network;
  readonly directory: Directory;
  readonly member: Member;
  /** A connection is considered lost after this much silence. */
  readonly linkTimeoutMs: number;
  saveDatabase(index: number, database: AsyncIterable<Uint8Array>): Promise<unknown>;
  received(message: Message, from: MemberId, lane: Lane): void;
  receivedPart(from: MemberId): void;
  peerDown(id: MemberId): void;
  selfRemoved(): void;
  /** True while snapshot transfers should be interrupted. */
  interruptsSnapshots(): boolean;
}

interface Peer {
  readonly id: MemberId;
  host: string | undefined;
  activeSinceMs: number;
  lastHeardMs: number;
}

export class SimTransport implements DirectTransport {
  private readonly parts: TransportParts;
  private readonly peers = new Map<MemberId, Peer>();
  private readonly remotes = new Map<MemberId, Peer>();
  private readonly unreachable = new Set<MemberId>();
  private saidRemoved = false;

  constructor(parts: TransportParts) {
    this.parts = parts;
    this.look();
  }

  transmit(message: Message, lane: Lane): void {
    const peer = this.peers.get(message.to) ?? this.remotes.get(message.to);
    if (peer === undefined) return;
    const { network, host } = this.parts;
    // The outbound stream survives a cut in the other direction.
    const isOneWay = (to = ''): boolean => network.isCut(to, host) && !network.isCut(host, to);
    if (peer.activeSinceMs === 0 && !isPacket(message) && !isOneWay(peer.host)) {
      this.reportUnreachable(peer.id);
      if (message.type === MessageType.MsgProp) {
        if (this.peers.has(peer.id))
          this.parts.clock.soon(() => this.parts.member.proposalUnsent(message));
        return;
      }
    }
    this.post(peer, message, lane);
  }

  /** A machine without a process has lost power. */
  async hostResponds(id: MemberId): Promise<boolean> {
    const { network, host, directory } = this.parts;
    const to = this.peers.get(id)?.host ?? '';
    return (
      directory.endpoint(to) !== undefined && !network.isCut(host, to) && !network.isCut(to, host)
    );
  }

  hasChannel(id: MemberId): boolean {
    return this.peers.has(id) || this.remotes.has(id);
  }

  lacksRouter(): boolean {
    return false;
  }

  addRemote(id: MemberId, urls: readonly string[]): void {
    if (id === this.parts.member.localId || this.peers.has(id) || this.remotes.has(id)) return;
    this.remotes.set(id, this.newPeer(id, urls));
  }

  addPeer(id: MemberId, urls: readonly string[]): void {
    if (this.peers.has(id)) return;
    const known = this.remotes.get(id);
    this.remotes.delete(id);
    this.peers.set(id, known ?? this.newPeer(id, urls));
  }

  updatePeer(id: MemberId, urls: readonly string[]): void {
    const peer = this.peers.get(id);
    if (peer !== undefined) peer.host = this.parts.directory.hostOf(urls);
  }

  removePeer(id: MemberId): void {
    this.peers.delete(id);
  }

  activeSince(id: MemberId): number {
    return this.peers.get(id)?.activeSinceMs ?? 0;
  }

  canSend(id: MemberId): boolean {
    return this.activeSince(id) !== 0;
  }

  async sendSnapshot({ message, database }: OutgoingSnapshot): Promise<boolean> {
    const { member } = this.parts;
    const peer = this.peers.get(message.to);
    let isSaved = false;
    try {
      if (peer !== undefined) {
        isSaved = await this.transfer(peer, message, database);
      }
    } catch {
      // The receiver is gone or rejected it.
    } finally {
      await database[Symbol.asyncIterator]().return?.();
    }
    member.reportSnapshot(message.to, isSaved);
    return isSaved;
  }

  /** Receives one encoded raft message. */
  receive({ host, clusterId, member }: TransportParts, bytes: Uint8Array, lane: Lane): void {
    if (clusterId !== this.parts.clusterId) return;
    if (this.parts.member.isFormerMember(member.localId, member.declarations)) return;
    const message = decode(Message, bytes);
    if (this.admits(host, message, member.config.advertisePeerUrls))
      this.parts.received(message, member.localId, lane);
    this.parts.clock.compute(bytes.length * CPU_MS_PER_BYTE);
  }

  /** Receives a snapshot and its database. Resolves once it is saved and passed to raft. */
  async receiveSnapshot(
    fromHost: string,
    clusterId: bigint,
    bytes: Uint8Array,
    database: readonly Uint8Array[],
  ): Promise<boolean> {
    if (clusterId !== this.parts.clusterId) return false;
    const message = decode(Message, bytes);
    const index = message.snapshot?.metadata?.index;
    if (index === undefined || !this.admits(fromHost, message, [])) return false;
    await this.parts.saveDatabase(index, streamOf(database));
    this.parts.member.receive([message]);
    return true;
  }

  /** The process has exited, and its kernel closes the connections. Each peer then dials again. */
  exited(): void {
    const { network, directory, host } = this.parts;
    for (const { host: to } of this.peers.values()) {
      if (to === undefined) continue;
      const there = directory.endpoint(to)?.transport;
      const respond = (): void => {
        const isRefused = directory.endpoint(host)?.transport === undefined;
        network.sendReliably(host, to, () => there?.connectionClosed(host, isRefused));
      };
      network.sendReliably(host, to, () => network.sendReliably(to, host, respond));
    }
  }

  /** @param isRefused the next attempt to connect has failed too */
  connectionClosed(host: string, isRefused: boolean): void {
    this.parts.clock.enter(() => {
      for (const peer of this.peers.values()) {
        if (peer.host !== host) continue;
        peer.activeSinceMs = 0;
        this.reportUnreachable(peer.id);
        if (isRefused) this.parts.peerDown(peer.id);
      }
    });
  }

  /** A peer reported that this member has been removed. */
  hearRemoved(): void {
    if (this.saidRemoved) return;
    this.saidRemoved = true;
    this.parts.selfRemoved();
  }

  private admits(fromHost: string, message: Message, urls: readonly string[]): boolean {
    const { member, network, host, directory } = this.parts;
    if (message.to !== member.localId) return false;
    if (member.membership.isRemoved(message.from)) {
      const sender = directory.endpoint(fromHost);
      if (sender !== undefined)
        network.sendReliably(host, fromHost, () =>
          sender.clock.enter(() => sender.transport?.hearRemoved()),
        );
      return false;
    }
    if (!this.peers.has(message.from) && urls.length > 0) {
      this.addRemote(message.from, urls);
      member.peerCalled(message.from, urls);
    }
    const peer = this.peers.get(message.from) ?? this.remotes.get(message.from);
    if (peer !== undefined) this.heard(peer);
    return true;
  }

  private post(peer: Peer, message: Message, lane: Lane): void {
    const { network, host, directory, member } = this.parts;
    const to = peer.host;
    if (to === undefined) return;
    const bytes = encode(Message, message);
    const deliver = (isLast: boolean): void => {
      const receiver = directory.endpoint(to);
      receiver?.clock.enter(() => {
        if (isLast) receiver.transport?.receive(this.parts, bytes, lane);
        else if (lane === 'stream') receiver.transport?.parts.receivedPart(member.localId);
      });
    };
    // A proposal without a term would be appended twice. etcd's streams send it at most once.
    const { type, term } = message.type === PacketType.Envelope ? message.responses[0]! : message;
    const isOnce = (type === MessageType.MsgProp && term === 0) || type === PacketType.Request;
    const connection = `${to} ${message.type === MessageType.MsgApp ? 'appends' : lane}`;
    network.enqueue(host, connection, bytes.length, (isLast) =>
      network.send(host, to, () => deliver(isLast), isOnce),
    );
  }

  private async transfer(
    peer: Peer,
    message: Message,
    database: AsyncIterable<Uint8Array>,
  ): Promise<boolean> {
    const { host, directory, clusterId, network } = this.parts;
    const to = peer.host;
    if (to === undefined) return false;
    const receiver = directory.endpoint(to);
    const pieces: Uint8Array[] = [];
    for await (const piece of database) {
      pieces.push(concatBytes([piece]));
      if (this.parts.interruptsSnapshots()) return false;
      await new Promise<void>((sent) =>
        network.enqueue(host, `${to} snapshot`, piece.length, (isLast) => isLast && sent()),
      );
      await this.roundTrip(to, receiver, () => true);
    }
    return this.roundTrip(to, receiver, (transport) =>
      transport.receiveSnapshot(host, clusterId, encode(Message, message), pieces),
    );
  }

  /** Rejects on a timeout or if no process is listening. */
  private roundTrip(
    to: string,
    receiver: Endpoint | undefined,
    work: (transport: SimTransport) => Promise<boolean> | boolean,
  ): Promise<boolean> {
    const { network, clock, host } = this.parts;
    return new Promise((resolve, reject) => {
      const timer = clock.after(SNAPSHOT_CHUNK_TIMEOUT_MS, () => reject(new Error('timed out')));
      network.sendReliably(host, to, () => {
        if (receiver?.transport === undefined || receiver.clock.hasEnded) return;
        const { transport } = receiver;
        receiver.clock.enter(() => {
          void Promise.resolve(work(transport)).then(
            (isSaved) => {
              network.sendReliably(to, host, () =>
                clock.enter(() => {
                  timer.cancel();
                  resolve(isSaved);
                }),
              );
            },
            () => {},
          );
        });
      });
    });
  }

  private reportUnreachable(id: MemberId): void {
    if (this.unreachable.has(id)) return;
    this.unreachable.add(id);
    this.parts.clock.soon(() => {
      this.unreachable.delete(id);
      this.parts.member.reportUnreachable(id);
    });
  }

  private newPeer(id: MemberId, urls: readonly string[]): Peer {
    return { id, host: this.parts.directory.hostOf(urls), activeSinceMs: 0, lastHeardMs: 0 };
  }

  private heard(peer: Peer): void {
    peer.lastHeardMs = this.parts.clock.monotonicMs();
    if (peer.activeSinceMs === 0) peer.activeSinceMs = peer.lastHeardMs;
  }

  /** Updates peer reachability, as stream heartbeats and resets would. */
  private look(): void {
    const { clock, directory, network, host, linkTimeoutMs } = this.parts;
    for (const peer of this.peers.values()) {
      if (peer.host === undefined) continue;
      const isCut = network.isCut(host, peer.host) || network.isCut(peer.host, host);
      if (!isCut) {
        const there = directory.endpoint(peer.host);
        if (there?.transport === undefined) peer.activeSinceMs = 0;
        else if (!there.clock.isPaused) this.heard(peer);
      }
      const isSilent = clock.monotonicMs() - peer.lastHeardMs > linkTimeoutMs;
      if (isSilent) peer.activeSinceMs = 0;
    }
    clock.after(LOOK_MS, () => this.look());
  }
}

async function* streamOf(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  assert(pieces.length > 0, 'a database has pages');
  yield* pieces;
}
