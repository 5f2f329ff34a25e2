// A real replica with a model of its disk and database. It checks what one member can violate
// alone.
import { assert, present, type MemberId } from '../../../node/src/base/index.ts';
import { SILENT_LOGGER } from '../../../node/src/base/logger.ts';
import { Log, Replica, type DiskWrite } from '../../../node/src/raft/index.ts';
import { decode, encode } from '../../../node/src/wire/index.ts';
import {
  ConfState,
  Entry,
  EntryType,
  Message,
  MessageType,
  type Snapshot,
} from '../../../node/src/wire/gen/raft.ts';

export const IDS = [1n, 2n, 3n];
/** Such an entry fills an append, so it is acknowledged separately from the next. */
const LARGE_BYTES = 1024 * 1024;
const FIRST_ENTRY = Entry.create({ index: 1, term: 1 });

export type Event =
  | { readonly kind: 'receive'; readonly message: Message }
  | { readonly kind: 'sync' | 'apply' | 'campaign' | 'suspect' | 'tick' | 'compact' }
  /** `value` is the payload, the member to remove, or the index that the read must reach. */
  | { readonly kind: 'propose' | 'proposeLarge' | 'remove' | 'read'; readonly value: number }
  | { readonly kind: 'snapshotEnded'; readonly to: MemberId }
  | {
      readonly kind: 'crash';
      /** What survives of the write in progress. */
      readonly keeps: 'nothing' | 'entries' | 'all';
      readonly keepsDatabase: boolean;
    };

/** Identifies an entry among those with its index. */
export const nameOf = ({ term, type, data }: Entry): string =>
  `${term}:${type === EntryType.EntryNormal ? '' : 'remove '}${data[0] ?? ''}`;

export class Machine {
  readonly id: MemberId;
  replica: Replica;
  /** `entries` starts at index 1. Those up to `base` stand for a snapshot. */
  disk = { term: 1, vote: 0n, commit: 1, base: 1, entries: [FIRST_ENTRY] };
  /** These three outlive crashes. `term` is the one in which the member learned of the commit. */
  readonly committed: { readonly name: string; readonly term: number }[] = [];
  readonly ledTerms = new Set<number>();
  readonly votes = new Map<number, MemberId>();
  private database = [FIRST_ENTRY];
  private writing: DiskWrite | undefined = undefined;
  private applying: Entry[] | Snapshot | undefined = undefined;
  private readonly forwarded: Message[] = [];
  private starts = 0;

  constructor(id: MemberId) {
    this.id = id;
    this.replica = this.start();
  }

  /** Returns the events that follow from this one: messages, and the ends of syncs and applies. */
  step(event: Event): Event[] {
    this.handle(event);
    const { replica } = this;
    const next: Event[] = [];
    for (const { entries, from } of this.forwarded.splice(0))
      if (replica.canPropose) replica.propose(entries, from);
    while (this.applying === undefined && (this.applying = replica.nextToApply())) {
      // The moment of applying matters only if the members change.
      const isPlain =
        Array.isArray(this.applying) &&
        this.applying.every(({ type }) => type === EntryType.EntryNormal);
      if (isPlain) this.apply();
      else next.push({ kind: 'apply' });
    }
    const write = replica.startWrite();
    if (write !== undefined) next.push({ kind: 'sync' });
    this.writing ??= write;
    this.observe(event);
    for (const message of replica.flush(true)) {
      this.checkPromise(message);
      next.push({ kind: 'receive', message });
      if (message.type !== MessageType.MsgSnap) continue;
      message.snapshot = snapshotOf(this.database);
      next.push({ kind: 'snapshotEnded', to: message.to });
    }
    return next;
  }

  /** The whole log in memory, with the committed entries in place of those that have left it. */
  get log(): string[] {
    const { log } = this.replica;
    const released = this.committed.slice(0, log.base.index).map(({ name }) => name);
    return [...released, ...log.slice(log.base.index, log.lastIndex).map(nameOf)];
  }

  private handle(event: Event): void {
    const { replica } = this;
    switch (event.kind) {
      case 'receive': {
        const { message } = event;
        const isCurrent = message.term >= replica.status.term;
        assert(!isCurrent || !replica.gate.conflictIn(message), 'no history contradicts another');
        const before = this.log.join();
        replica.receive(message);
        return assert(isCurrent || this.log.join() === before, 'a former leader changes no log');
      }
      case 'sync':
        this.persist('all');
        return replica.finishWrite();
      case 'apply':
        return this.apply();
      case 'campaign': {
        // The strongest kind of campaign: it needs no pre-vote, and no timeout on the voters.
        const { term } = replica.status;
        const from = (this.id % 3n) + 1n;
        return replica.receive(Message.create({ type: MessageType.MsgTimeoutNow, from, term }));
      }
      case 'suspect':
        return replica.leader === 0n ? undefined : replica.peerDown(replica.leader);
      case 'tick':
        return replica.tick();
      case 'compact':
        return replica.log.release(replica.log.applied);
      case 'read':
        return replica.read(Uint8Array.of(event.value));
      case 'snapshotEnded':
        return replica.snapshotEnded(event.to, true);
      case 'crash':
        this.persist(event.keeps);
        if (!event.keepsDatabase) this.database = [];
        this.applying = undefined;
        this.replica = this.start();
        return;
      default: {
        const type = event.kind === 'remove' ? EntryType.EntryConfChange : EntryType.EntryNormal;
        const data = payloadOf(event.value, event.kind === 'proposeLarge');
        if (replica.canPropose) replica.propose([Entry.create({ type, data })]);
      }
    }
  }

  private start(): Replica {
    const { term, vote, commit, base, entries } = this.disk;
    if (this.database.length < base) this.database = entries.slice(0, base);
    const last = this.database.at(-1)!;
    const applied = entries[last.index - 1]?.term === last.term ? last.index : base;
    const starts = ++this.starts;
    return new Replica({
      id: this.id,
      log: new Log(entries[base - 1], entries.slice(base), Math.max(commit, applied), applied),
      hardState: { term, vote },
      members: membersAfter(this.database),
      stored: { index: last.index, term: last.term },
      diskCheck: undefined,
      electionTicks: 4,
      preVote: true,
      random: { uint32: () => 4 * starts },
      logger: { ...SILENT_LOGGER, error: (text) => assert(false, text) },
      host: {
        onReadIndex: (context, index) =>
          assert(index >= context[0]!, 'a read sees earlier commits'),
        onProposal: (message) => void this.forwarded.push(message),
        readLogFiles: () => undefined,
        hasWatchers: () => true,
      },
    });
  }

  private persist(part: 'nothing' | 'entries' | 'all'): void {
    const { writing, disk } = this;
    this.writing = undefined;
    if (writing === undefined || part === 'nothing') return;
    for (const entry of writing.entries) {
      assert(entry.index <= disk.entries.length + 1, 'the log on disk has no gap');
      disk.entries = [...disk.entries.slice(0, entry.index - 1), entry];
    }
    // A snapshot counts only with the commit index that covers it.
    if (part === 'entries') return;
    if (writing.snapshot !== undefined) {
      disk.entries = entriesIn(writing.snapshot);
      disk.base = disk.entries.length;
    }
    const { term, vote, commit } = writing.hardState;
    assert(term > disk.term || disk.vote === 0n || disk.vote === vote, 'a stored vote stays');
    assert(commit <= disk.entries.length, 'the stored commit index is within the stored log');
    Object.assign(disk, { term, vote, commit });
  }

  private apply(): void {
    const work = present(this.applying, 'something is being applied');
    this.applying = undefined;
    const entries = Array.isArray(work) ? work : entriesIn(work);
    const added = entries.filter(({ index }) => index > this.database.length);
    this.database = [...this.database, ...added];
    if (added.some(({ type }) => type !== EntryType.EntryNormal))
      this.replica.setMembers(membersAfter(this.database));
    this.replica.appliedTo(entries.at(-1)!.index);
  }

  private observe(event: Event): void {
    const { log, status, isLeader } = this.replica;
    if (isLeader) this.ledTerms.add(status.term);
    const snapshot = event.kind === 'receive' ? event.message.snapshot : undefined;
    const outside = snapshot === undefined ? [FIRST_ENTRY] : entriesIn(snapshot);
    for (let index = 1; index <= log.committed; index++) {
      const entry = log.at(index) ?? outside[index - 1];
      if (entry === undefined) continue;
      const { name } = (this.committed[index - 1] ??= { name: nameOf(entry), term: status.term });
      assert(name === nameOf(entry), 'a committed entry never changes');
    }
  }

  private checkPromise({ type, to, term, index, reject }: Message): void {
    const { disk, log } = this;
    if (reject) return;
    if (type === MessageType.MsgVote || type === MessageType.MsgVoteResp) {
      const candidate = type === MessageType.MsgVote ? this.id : to;
      assert(disk.term === term && disk.vote === candidate, 'a vote is durable when it is sent');
      assert((this.votes.get(term) ?? candidate) === candidate, 'a member votes once per term');
      this.votes.set(term, candidate);
    } else if (type === MessageType.MsgAppResp) {
      const isStored =
        disk.entries.slice(0, index).map(nameOf).join() === log.slice(0, index).join();
      assert(disk.term === term && isStored, 'acknowledged entries are durable, with their term');
    }
  }
}

const largePayloads: Uint8Array[] = [];

function payloadOf(value: number, isLarge: boolean): Uint8Array {
  if (!isLarge) return Uint8Array.of(value);
  return (largePayloads[value] ??= new Uint8Array(LARGE_BYTES).fill(value));
}

function membersAfter(entries: readonly Entry[]): ConfState {
  const changes = entries.filter(({ type }) => type !== EntryType.EntryNormal);
  const voters = IDS.filter((id) => !changes.some(({ data }) => data[0] === Number(id)));
  return ConfState.create({ voters });
}

function snapshotOf(entries: Entry[]): Snapshot {
  const { index, term } = entries.at(-1)!;
  const metadata = { index, term, confState: membersAfter(entries) };
  return { data: encode(Message, Message.create({ entries })), metadata };
}

const entriesIn = ({ data }: Snapshot): Entry[] => decode(Message, data).entries;
