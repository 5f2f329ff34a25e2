// Checks that no member gives up, mixes or votes against the writes that its disk has, in runs in
// which the cluster may lose acknowledged writes. Each write adds a key, so a store's keys in
// revision order are its history.
import { crc32c, latin1FromBytes, type MemberId } from '../../../node/src/foundation/base/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import type { Entry } from '../../../node/src/foundation/wire/gen/raft.ts';
import type { MemberObserver } from '../checks/observer.ts';
import { DATA_DIR, type Host } from '../cluster/host.ts';

const ALL_KEYS = new Uint8Array(1);
/** What a member has applied is in its database file after this long. */
const DURABLE_MS = 2_000;

type History = readonly string[];

export interface LedgerDeps {
  readonly hosts: () => readonly Host[];
  readonly nowMs: () => number;
  /** Whether the member keeps no landmarks, like etcd. Only its log's end is known at a vote. */
  readonly isLikeEtcd: (host: Host) => boolean;
  readonly violated: (check: string, text: string) => void;
}

export class Ledger implements MemberObserver {
  readonly acknowledged = new Set<string>();
  elections = 0;
  private readonly deps: LedgerDeps;
  /** The write before each write, on the first member that had it. */
  private readonly predecessors = new Map<string, string | undefined>();
  private readonly durable = new Map<string, History>();
  private readonly logged = new Map<string, History>();
  private readonly recent = new Map<string, { atMs: number; history: History }[]>();
  private readonly entries = new Map<number, string>();
  /** The lowest index at which members have applied different entries. */
  private forkIndex = Infinity;
  private readonly ledTerms = new Set<number>();
  /** Logs can then fork in entries that no member has applied. */
  private hasReusedTerm = false;

  constructor(deps: LedgerDeps) {
    this.deps = deps;
  }

  /** A fault has taken writes out of the host's database. */
  forgot({ name }: Host): void {
    this.durable.delete(name);
  }

  /**
   * The database is unreadable. Its copy may lag, but must not contradict what an intact log
   * proves.
   */
  rebuilds(host: Host, hasLostEntries: boolean): void {
    if (!hasLostEntries) this.logged.set(host.name, this.durable.get(host.name) ?? []);
    this.forgot(host);
  }

  /** Call regularly for every running member. */
  inspect(host: Host): void {
    const member = host.process?.member;
    if (member === undefined) return;
    const history = this.checked(host.name, member);
    const nowMs = this.deps.nowMs();
    const recent = this.recent.get(host.name) ?? [];
    recent.push({ atMs: nowMs, history });
    while (nowMs - recent[0]!.atMs > DURABLE_MS)
      this.durable.set(host.name, recent.shift()!.history);
    this.recent.set(host.name, recent);
  }

  /** @param mayHaveLostEntries a fault has removed committed entries from a log */
  checkDiverged(host: Host, member: Member, mayHaveLostEntries: boolean): void {
    this.checked(host.name, member);
    const database = latin1FromBytes(host.disk.contentOf(`${DATA_DIR}/member/snap/db`));
    const missing = this.durable.get(host.name)?.find((key) => !database.includes(key));
    if (missing !== undefined) this.deps.violated('overwritten', `${host.name} lost ${missing}`);
    const { index } = member.state.consistentIndex;
    const isAhead = member.history.lostEntries.gap !== undefined && mayHaveLostEntries;
    if (
      Math.max(index, member.raft().commitIndex) < this.forkIndex &&
      !isAhead &&
      !this.hasReusedTerm
    )
      this.deps.violated('falseDivergence', `${host.name} stopped at ${index} without a fork`);
  }

  started(name: string): void {
    this.recent.delete(name);
    const member = this.deps.hosts().find((one) => one.name === name)?.process?.member;
    if (member !== undefined) this.durable.set(name, this.checked(name, member));
  }

  voted(name: string, _id: MemberId, term: number, candidateId: MemberId): void {
    const hosts = this.deps.hosts();
    const voter = hosts.find((one) => one.name === name)?.process?.member;
    const host = hosts.find(({ process }) => process?.member?.localId === candidateId);
    const candidate = host?.process?.member;
    if (voter === undefined || host === undefined || candidate?.replica.status.term !== term)
      return;
    const isShorter = candidate.replica.log.lastIndex < voter.state.consistentIndex.index;
    const own = historyOf(voter);
    const other = historyOf(candidate);
    const isOther = own.some((key, at) => at < other.length && other[at] !== key);
    if (isShorter || (isOther && !this.deps.isLikeEtcd(host)))
      this.deps.violated('votedAgainstDisk', `${name} voted for ${host.name} in term ${term}`);
  }

  applied(_host: string, _incarnation: number, entries: readonly Entry[]): void {
    for (const { index, term, data } of entries) {
      const identity = `${term} ${crc32c(0, data)}`;
      const known = this.entries.get(index);
      if (known === undefined) this.entries.set(index, identity);
      else if (known !== identity) this.forkIndex = Math.min(this.forkIndex, index);
    }
  }

  becameLeader(_host: string, _id: MemberId, term: number): void {
    this.hasReusedTerm ||= this.ledTerms.has(term);
    this.ledTerms.add(term);
    this.elections++;
  }

  stopped(): void {}
  sent(): void {}
  installed(): void {}
  restored(): void {}

  private checked(name: string, member: Member): History {
    const history = historyOf(member);
    for (const [at, key] of history.entries()) {
      if (!this.predecessors.has(key)) this.predecessors.set(key, history[at - 1]);
      if (this.predecessors.get(key) === history[at - 1]) continue;
      this.deps.violated('mixedHistories', `${name} has ${key} after ${history[at - 1]}`);
      break;
    }
    const lost =
      this.durable.get(name)?.find((key, at) => history[at] !== key) ??
      this.logged.get(name)?.find((key, at) => at < history.length && history[at] !== key);
    if (lost !== undefined) {
      const kind = this.acknowledged.has(lost) ? 'the acknowledged write' : 'the committed write';
      this.deps.violated('overwritten', `${name} lost ${kind} ${lost}`);
    }
    return history;
  }
}

function historyOf({ store }: Member): History {
  return store
    .range(ALL_KEYS, ALL_KEYS)
    .kvs.toSorted((a, b) => a.modRevision - b.modRevision)
    .map(({ key }) => latin1FromBytes(key));
}
