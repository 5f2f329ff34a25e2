// One real member on a simulated disk and clock, whose peers are played by the test. Tests see its
// messages, its files and its responses to clients, and nothing of how it replicates.
import {
  formatId,
  present,
  utf8FromText,
  type MemberId,
} from '../../../node/src/foundation/base/index.ts';
import { SILENT_LOGGER } from '../../../node/src/foundation/base/logger.ts';
import { buildConfig, clusterIdOf } from '../../../node/src/store/server-flags/index.ts';
import {
  PeerCalls,
  openMember,
  type Member,
  type MemberTransport,
} from '../../../node/src/store/server/index.ts';
import type { PeerCall, PeerResponse } from '../../../node/src/store/peer/index.ts';
import { isPacket } from '../../../node/src/store/peer/index.ts';
import { decode, encode } from '../../../node/src/foundation/wire/index.ts';
import { Message, MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { hostIn, peerUrlOf } from '../cluster/directory.ts';
import { gatedDisk } from '../cluster/gated-disk.ts';
import { SimDisk, type DiskImage } from '../disk/sim-disk.ts';
import { MachineClock, ProcessClock } from '../world/clock.ts';
import { SimRandom } from '../world/random.ts';
import { Scheduler } from '../world/scheduler.ts';
import { Trace } from '../world/trace.ts';
import { collect, idOf, NAMES, only, TOKEN, type Kind } from './script.ts';
import { storedIn, syncedPart, type Stored } from './stored.ts';

/** Enough for a sync and for deferred messages, and well below a heartbeat interval. */
const STEP_MS = 25;

export interface Sent extends Message {
  /** What was durable when the message left. */
  stored(): Stored;
}

export interface SubjectOptions {
  readonly name?: string;
  readonly members?: number;
  readonly flags?: Readonly<Record<string, string>>;
}

export class Subject {
  readonly sent: Sent[] = [];
  readonly disk: SimDisk;
  /** These peers accept every append and respond to every heartbeat. */
  readonly following = new Set<MemberId>();
  /** Snapshots in transit. */
  readonly transfers: { readonly database: Uint8Array[]; finish(isSaved: boolean): void }[] = [];
  /** The body of a peer's HTTP response. Undefined stands for 404, as from etcd. */
  http: (peer: MemberId, path: string) => string | undefined = () => undefined;
  readonly names: readonly string[];
  private readonly options: SubjectOptions;
  private readonly random = new SimRandom(1);
  private readonly scheduler = new Scheduler((error) => this.errors.push(error));
  private readonly errors: unknown[] = [];
  private process: { readonly clock: ProcessClock; readonly member: Member } | undefined;

  constructor(options: SubjectOptions = {}) {
    this.options = options;
    this.names = NAMES.slice(0, options.members ?? 3);
    this.disk = new SimDisk({
      name: 'disk',
      scheduler: this.scheduler,
      random: this.random.fork('disk'),
      trace: new Trace(),
      rates: () => ({ latencyMs: 0.1, syncLatencyMs: 1, slowOneIn: 0, slowMs: 0 }),
    });
  }

  get member(): Member {
    return present(this.process, 'the member runs').member;
  }

  get commitIndex(): number {
    return this.member.raft().commitIndex;
  }

  get stored(): Stored {
    return storedIn(this.disk.image());
  }

  /** Returns before the member has done anything but open its files. */
  async open(): Promise<void> {
    const { scheduler, random } = this;
    const onFatal = (error: unknown): void => void this.errors.push(error);
    const clock = new ProcessClock(new MachineClock(scheduler, 0, 0), scheduler, onFatal);
    const request = (call: PeerCall) => clock.yieldNow().then(() => this.replyTo(call));
    const opening = openMember({
      config: buildConfig(new Map(Object.entries(this.flags()))),
      world: { clock, random, disk: gatedDisk(this.disk.mount().disk, clock) },
      logger: SILENT_LOGGER,
      calls: new PeerCalls({ request, dialUrls: (urls) => urls, close() {} }, 7_000),
      onWalSync() {},
      walSegmentBytes: 64 * 1024,
      end: { onFatal, onRemoved() {} },
    });
    const { member } = await this.result(opening);
    this.process = { clock, member };
    member.start(this.transport());
  }

  async start(): Promise<this> {
    await this.open();
    await this.forMs();
    return this;
  }

  /** Cuts the power, which loses everything that is not synced in `image`. */
  powerOff(image: DiskImage = this.disk.image()): void {
    this.process?.clock.end();
    this.disk.restore(syncedPart(image));
  }

  async restart(image?: DiskImage): Promise<void> {
    this.powerOff(image);
    await this.start();
  }

  pauseFor(durationMs: number): void {
    this.process?.clock.pauseFor(durationMs);
  }

  /** Delivers a message without letting time pass. */
  post(from: MemberId, kind: Kind, fields: Partial<Message> = {}): void {
    const { member } = this;
    const message = Message.create({
      ...fields,
      type: MessageType[kind],
      from,
      to: member.localId,
    });
    this.process?.clock.enter(() => member.receive([message]));
  }

  /** Delivers a message, and returns what the member sends next. */
  async deliver(
    from: MemberId,
    kind: Kind,
    fields: Partial<Message> = {},
    spanMs = STEP_MS,
  ): Promise<Sent[]> {
    const before = this.sent.length;
    this.post(from, kind, fields);
    await this.forMs(spanMs);
    return this.sent.slice(before);
  }

  /**
   * Returns what the member sends meanwhile.
   * @throws whatever would have ended its process
   */
  async forMs(spanMs = STEP_MS, isDone?: () => boolean): Promise<Sent[]> {
    const before = this.sent.length;
    await this.scheduler.run(this.scheduler.nowMs + spanMs, isDone);
    if (this.errors.length > 0) throw this.errors[0];
    return this.sent.slice(before);
  }

  async next(kind: Kind, to?: MemberId): Promise<Sent> {
    const before = this.sent.length;
    const found = () => only(this.sent.slice(before), kind, to)[0];
    await this.forMs(5_000, () => found() !== undefined);
    return present(found(), `the member sends ${kind}`);
  }

  async result<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.forMs(20_000, () => isSettled);
    if (!isSettled) throw new Error('the promise did not settle');
    return promise;
  }

  private flags(): Record<string, string> {
    const { name = 'self', flags } = this.options;
    return {
      name,
      'data-dir': '/data',
      'initial-advertise-peer-urls': peerUrlOf(name),
      'initial-cluster': this.names.map((one) => `${one}=${peerUrlOf(one)}`).join(','),
      'initial-cluster-token': TOKEN,
      'initial-election-tick-advance': 'false',
      'strict-reconfig-check': 'false',
      ...flags,
    };
  }

  private replyTo({ url, path }: PeerCall): PeerResponse {
    const text = this.http(idOf(hostIn(url) ?? ''), path);
    const headers = { 'x-etcd-cluster-id': formatId(clusterIdOf(this.names.map(idOf))) };
    return { status: text === undefined ? 404 : 200, headers, body: utf8FromText(text ?? '') };
  }

  private transport(): MemberTransport {
    return {
      send: (messages) =>
        messages.filter((one) => !isPacket(one)).forEach((one) => this.record(one)),
      sendSnapshot: async ({ message, database: chunks }) => {
        const database = await collect(chunks);
        this.record(message);
        const isSaved = await new Promise<boolean>((finish) =>
          this.transfers.push({ database, finish }),
        );
        this.member.reportSnapshot(message.to, isSaved);
        return isSaved;
      },
      addRemote() {},
      addPeer() {},
      updatePeer() {},
      removePeer() {},
      activeSince: () => 1,
      canSend: (id) => id !== 0n,
      isPreferred: () => false,
    };
  }

  private record(original: Message): void {
    const message = decode(Message, encode(Message, original));
    const image = this.disk.image();
    this.sent.push({ ...message, stored: () => storedIn(image) });
    const { type, to, term, index, entries, context } = message;
    if (!this.following.has(to)) return;
    this.scheduler.after(1, () => {
      if (type === MessageType.MsgHeartbeat) this.post(to, 'MsgHeartbeatResp', { term, context });
      if (type === MessageType.MsgApp)
        this.post(to, 'MsgAppResp', { term, index: index + entries.length });
    });
  }
}
