// One member across its restarts. It does the work that the replica hands out, as replica-driver.ts
// and apply-effects.ts do, and checks what one member can violate alone.
import { confStateOf } from '../../../node/src/store/apply/index.ts';
import { assert, present, type MemberId } from '../../../node/src/foundation/base/index.ts';
import { PeerPositions } from '../../../node/src/store/integrity/index.ts';
import { Message, MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { ModelDisk } from './disk.ts';
import {
  changeEntry,
  clusterMember,
  contentOf,
  entriesIn,
  isChange,
  MemberList,
  nameOf,
  snapshotOf,
} from './entries.ts';
import type { Addressed, Event, Listing, WritePart } from './events.ts';
import { Process, type Setup } from './process.ts';
import { checkAcknowledgement, checkCampaign, checkVote } from './promises.ts';
import { copyOf } from './values.ts';

export const idsUpTo = (count: number): number[] =>
  Array.from({ length: count }, (_, at) => at + 1);

export class Machine {
  readonly id: number;
  disk = new ModelDisk();
  /** Undefined until the member first starts. */
  process: Process | undefined = undefined;
  /** By term. They outlive the disk. */
  readonly votes = new Map<number, MemberId>();
  private readonly setup: Setup;
  private joined: Listing | undefined = undefined;
  private backup: ModelDisk | undefined = undefined;
  private hasLostState = false;
  private readonly caused: Addressed[] = [];

  constructor(id: number, setup: Setup) {
    this.id = id;
    this.setup = setup;
  }

  /** The whole log, with the database or the snapshot in place of entries that have left memory. */
  get log(): string[] {
    if (this.process === undefined) return [];
    const { log, status } = this.process.replica;
    const before = status.snapshot === undefined ? this.disk.database : entriesIn(status.snapshot);
    const inMemory = log.slice(log.base.index, log.lastIndex);
    return [...before.slice(0, log.base.index), ...inMemory].map(nameOf);
  }

  /** What this member responds to one that joins. */
  get listing(): Listing {
    const { database } = this.disk;
    const index = database.findLast(isChange)?.index ?? 0;
    return { members: new MemberList(database).list(), index };
  }

  /** Returns the events that follow from this one. */
  step(event: Event): Addressed[] {
    if (this.process !== undefined) this.handle(event, this.process);
    else if (event.kind === 'join' || event.kind === 'boot') {
      if (event.kind === 'join') this.joined = event.listing;
      this.start();
    }
    if (this.process !== undefined) this.work(this.process, event.kind === 'sendDeferred');
    return this.caused.splice(0);
  }

  private work(process: Process, sendsDeferred: boolean): void {
    const { id, caused } = this;
    const { replica, proposer } = process;
    while (process.applying === undefined && (process.applying = replica.nextToApply())) {
      // The moment of applying matters only if the members change.
      if (Array.isArray(process.applying) && !process.applying.some(isChange)) this.apply(process);
      else caused.push([id, { kind: 'apply' }]);
    }
    proposer.flush();
    const write = replica.startWrite();
    if (write !== undefined) caused.push([id, { kind: 'sync' }]);
    process.writing ??= write;
    for (const message of replica.flush(sendsDeferred || this.setup.defers !== true))
      this.send(message);
    if (replica.hasDeferred && !process.isDeferring) {
      process.isDeferring = true;
      caused.push([id, { kind: 'sendDeferred' }]);
    }
    if (replica.hasFinishedJoin) this.disk.joined = undefined;
    const { loss, isLossRecorded } = replica.diskCheck;
    if (loss === undefined) this.disk.lost = undefined;
    else if (!isLossRecorded && !process.isRecordingLoss) {
      process.isRecordingLoss = true;
      caused.push([id, { kind: 'recordLoss' }]);
    }
  }

  private positions({ replica }: Process): PeerPositions {
    const { id: from, caused, disk } = this;
    return new PeerPositions({
      replica,
      electionTicks: 1,
      file: { set: (id, position) => disk.positions.set(Number(id), position) },
      send: (to, position) => caused.push([Number(to), { kind: 'position', from, position }]),
    });
  }

  private send(message: Message): void {
    const { id, disk, caused } = this;
    const { type, to } = message;
    checkVote(message, disk, this.votes);
    if (type === MessageType.MsgAppResp && !message.reject)
      checkAcknowledgement(message, disk, this.log);
    caused.push([Number(to), { kind: 'receive', from: id, message }]);
    if (type !== MessageType.MsgSnap) return;
    message.snapshot = snapshotOf(disk.database);
    caused.push([id, { kind: 'snapshotEnded', to }]);
  }

  private handle(event: Event, process: Process): void {
    const { replica } = process;
    switch (event.kind) {
      case 'receive':
        return this.receive(event.message, event.from, process);
      case 'query': {
        const seen = this.disk.positions.get(event.from);
        const report = { ...replica.reportOn(BigInt(event.from)), seen };
        const members = process.list().map(({ id }) => id);
        const { start } = event;
        this.caused.push([event.from, { kind: 'report', from: this.id, start, report, members }]);
        return;
      }
      case 'report':
        if (event.start !== process.start) return;
        replica.receiveReport(event.report, event.members);
        return this.query(event.members, process);
      case 'announce':
        return this.positions(process).announce();
      case 'position':
        return this.positions(process).receive(BigInt(event.from), event.position);
      case 'recordLoss':
        process.isRecordingLoss = false;
        this.disk.lost = {
          evidence: 'a report',
          members: [...process.queried].map(Number).map((one) => clusterMember(one)),
        };
        return replica.lossRecorded();
      case 'sync':
        this.persist('all', process);
        return replica.finishWrite();
      case 'apply':
        return this.apply(process);
      case 'sendDeferred':
        process.isDeferring = false;
        return;
      case 'snapshotEnded':
        return replica.snapshotEnded(event.to, true);
      case 'campaign':
        return this.campaign(process);
      case 'suspect':
        return replica.leader === 0n ? undefined : replica.peerDown(replica.leader);
      case 'tick':
        return replica.tick();
      case 'compact':
        return replica.log.release(replica.log.applied);
      case 'read':
        return replica.read(Uint8Array.of(event.value));
      case 'write':
      case 'writeLarge':
        return process.write(event.value, event.kind === 'writeLarge');
      case 'change': {
        const isValid = new MemberList(this.disk.database).allows(event.change);
        // It bypasses the queue, as a change from etcd does, so it can come too early.
        if (isValid && replica.isLeader && replica.canPropose)
          replica.propose([changeEntry(event.change)]);
        return;
      }
      default:
        return this.handleDisk(event, process);
    }
  }

  private handleDisk(event: Event, process: Process): void {
    switch (event.kind) {
      case 'backUp':
        this.backup = copyOf(this.disk);
        return;
      case 'rollBack':
        return this.replaceDisk(copyOf(present(this.backup, 'the opening makes a backup')));
      case 'wipe': {
        const empty = new ModelDisk();
        this.joined = event.listing;
        empty.lost = { evidence: 'it has run before', members: event.listing.members };
        return this.replaceDisk(empty);
      }
      case 'crash':
        this.persist(event.keeps, process);
        this.disk.recoverDatabase(event.keepsDatabase);
        return this.start();
      default:
    }
  }

  private receive(message: Message, from: number, process: Process): void {
    const { replica } = process;
    // The transport rejects removed members.
    if (process.isRemoved(BigInt(from))) return;
    const isCurrent = message.term >= replica.status.term;
    // The history check drops these. A member whose database was ahead of its log can have lost the
    // term that would rule out their sender.
    if (isCurrent && replica.gate.conflictIn(message) !== undefined)
      return assert(process.start > 1, 'no history contradicts another');
    if ((message.snapshot?.metadata?.index ?? Infinity) < process.storedIndex) return;
    const before = isCurrent ? '' : this.log.join();
    replica.receive(message);
    assert(isCurrent || this.log.join() === before, 'a former leader changes no log');
  }

  /** The strongest kind of campaign: it needs no pre-vote, and no timeout on the voters. */
  private campaign({ replica }: Process): void {
    const { term } = replica.status;
    replica.receive(Message.create({ type: MessageType.MsgTimeoutNow, from: 99n, term }));
    if (replica.status.term > term && this.joined) checkCampaign(this.disk, this.joined);
  }

  private replaceDisk(disk: ModelDisk): void {
    this.disk = disk;
    this.hasLostState = true;
    // A lost vote for itself elects nobody. Without the stale-disk check, any vote can be repeated.
    for (const [term, candidate] of this.votes)
      if (candidate === BigInt(this.id) || this.setup.check === undefined) this.votes.delete(term);
    this.start();
  }

  private start(): void {
    const { id, setup, disk, hasLostState, joined } = this;
    const members = joined?.members ?? idsUpTo(setup.initialSize).map((one) => clusterMember(one));
    const plan = { members, isJoining: joined !== undefined };
    const start = (this.process?.start ?? 0) + 1;
    this.process = new Process({ id, setup, disk, start, hasLostState, plan });
    this.query(this.process.peers, this.process);
  }

  /** Requests one report from each peer that the member knows or learns of. */
  private query(peers: readonly MemberId[], { queried, start }: Process): void {
    for (const peer of peers) {
      if (queried.has(peer) || peer === BigInt(this.id)) continue;
      queried.add(peer);
      this.caused.push([Number(peer), { kind: 'query', from: this.id, start }]);
    }
  }

  private persist(part: WritePart, process: Process): void {
    if (process.writing !== undefined) this.disk.write(process.writing, part);
    process.writing = undefined;
  }

  private apply(process: Process): void {
    const { replica, proposer, waiters } = process;
    const work = present(process.applying, 'something is being applied');
    process.applying = undefined;
    const isSnapshot = !Array.isArray(work);
    const entries = isSnapshot ? entriesIn(work) : work;
    for (const entry of entries) {
      const own = this.disk.database[entry.index - 1];
      assert(own === undefined || nameOf(own) === nameOf(entry), 'the log matches the database');
      if (own === undefined) this.disk.database.push(entry);
      if (isSnapshot) continue;
      const content = contentOf(entry);
      if (content === 0n) proposer.onTermApplied(entry.term);
      else if (own !== undefined) continue;
      else if (typeof content === 'bigint') waiters.resolve(content, {});
      else this.onChangeApplied(content[1], process);
    }
    if (isSnapshot) {
      replica.setMembers(confStateOf(process.list()));
      waiters.unfence();
    }
    replica.appliedTo(entries.at(-1)!.index);
  }

  private onChangeApplied(changed: number, process: Process): void {
    process.replica.setMembers(confStateOf(process.list()));
    if (process.replica.isLeader && changed > this.setup.initialSize)
      this.caused.push([changed, { kind: 'join', listing: this.listing }]);
  }
}
