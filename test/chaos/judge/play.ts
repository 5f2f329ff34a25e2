// Replays a tape to the simulation's checkers. They expect to see entries as they are applied,
// which cannot be observed here, so each entry is shown at the first response that proves it. That
// can be late but never early. A lease grant is shown at the time of its request, so that no lease
// is wrongly considered to have expired early.
import { Checks } from '../../simulation/checks/checks.ts';
import type { FinalState, Violation } from '../../simulation/checks/observer.ts';
import { textOfGrant } from '../../simulation/checks/model/model.ts';
import {
  LeaseService,
  type LeaseGrantRequest,
  type ResponseHeader,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { EntryType, type Entry } from '../../../node/src/foundation/wire/gen/raft.ts';
import { headerOf, type Tape, type TapeEvent, type TapeRecord } from '../record/tape.ts';
import { joinLogs, LogIndex } from './committed-log.ts';
import { neededBy, neededByWatch } from './needs.ts';

/** One member's final state. */
export interface MemberEnd {
  readonly host: string;
  readonly final: FinalState;
  readonly log: readonly Entry[];
}

export interface Verdict {
  readonly violations: Violation[];
  /** The log that the checks used. */
  readonly log: LogIndex;
  /** Number of keys for which the linearizability search was abandoned. */
  readonly undecidedKeys: number;
}

const LOG = 'log';
/**
 * Generous, because real machines are shared. Anything slower fails the test that waits for it, not
 * this check.
 */
const PATIENCE_MS = 120_000;

/**
 * Checks the tape.
 * @param members all members, after they have exited
 */
export function play(tape: Tape, members: readonly MemberEnd[]): Verdict {
  const log = new LogIndex(joinLogs(members.map((member) => member.log)));
  const player = new Player(tape, log, members);
  return { violations: player.run(), log: player.log, undecidedKeys: player.undecidedKeys };
}

class Player {
  readonly log: LogIndex;
  readonly #tape: Tape;
  readonly #members: readonly MemberEnd[];
  readonly #hosts: ReadonlyMap<bigint, string>;
  readonly #checks: Checks;
  readonly #appliedAtCall = new Map<TapeRecord, number>();
  readonly #grantCalls = new Map<string, number>();
  #nowMs = 0;
  #applied = 0;

  constructor(tape: Tape, log: LogIndex, members: readonly MemberEnd[]) {
    this.log = log;
    this.#tape = tape;
    this.#members = members;
    this.#hosts = new Map(members.map(({ host, final }) => [final.memberId, host]));
    this.#checks = new Checks({
      nowMs: () => this.#nowMs,
      leaseExpiryBoundMs: PATIENCE_MS,
      recoveryBoundMs: PATIENCE_MS,
      catchUpMs: PATIENCE_MS,
    });
  }

  get undecidedKeys(): number {
    return this.#checks.undecidedKeys;
  }

  run(): Violation[] {
    this.#checks.started(LOG, 0, 0n, 0);
    for (const event of this.#tape.events) {
      if (event.kind === 'returned') this.#place(event.record);
    }
    for (const event of this.#tape.events) {
      this.#nowMs = event.atMs;
      this.#one(event);
    }
    this.#show(this.log.entries.length);
    // Each member's log must match the merged log.
    for (const member of this.#members) this.#compare(member);
    this.#checks.finish(this.#members.map(({ final }) => final));
    return [...this.#checks.violations];
  }

  #compare({ host, final, log: all }: MemberEnd): void {
    const name = `log of ${host}`;
    let run = 0;
    // Each member writes its own bootstrap entries, and their order depends on the server.
    const log = all.filter(({ term, type }) => term > 1 || type === EntryType.EntryNormal);
    log.forEach((entry, position) => {
      // A member's log restarts after a snapshot from another member.
      const follows = log[position - 1]?.index === entry.index - 1;
      if (!follows) this.#checks.started(name, ++run, final.memberId, 0);
      this.#checks.applied(name, run, [entry]);
    });
  }

  #one(event: TapeEvent): void {
    const checks = this.#checks;
    switch (event.kind) {
      case 'started':
        return checks.started(event.host, event.run, this.#idOf(event.host), 0);
      case 'stopped':
        return checks.stopped(event.host, event.run, 'crash');
      case 'called':
        this.#appliedAtCall.set(event.record, this.#applied);
        this.#noteGrant(event.record);
        return checks.called(event.record);
      case 'returned':
        this.#show(neededBy(event.record, this.log, this.#appliedAtCall.get(event.record) ?? 0));
        return checks.returned(event.record);
      case 'watchOpened':
        return checks.watchOpened(event.stream);
      case 'watchRequested':
        return checks.watchRequested(event.stream, event.request);
      case 'watchResponse':
        this.#show(neededByWatch(event.response, this.log));
        return checks.watchResponse(event.stream, event.response);
      case 'watchClosed':
        return checks.watchClosed(event.stream);
      case 'faultsEnded':
        return checks.faultsEnded();
    }
  }

  /** Attributes the response to a member, if that member ran from request to response. */
  #place(record: TapeRecord): void {
    const header: ResponseHeader | undefined = headerOf(record.response);
    const host = header === undefined ? undefined : this.#hosts.get(header.memberId);
    if (host === undefined) return;
    const run = record.runsAtCall.get(host);
    if (run !== undefined && run === record.runsAtReturn.get(host)) record.host = host;
  }

  #noteGrant({ path, request, calledMs }: TapeRecord): void {
    if (path !== LeaseService.leaseGrant.path) return;
    this.#grantCalls.set(textOfGrant(request as LeaseGrantRequest), calledMs);
  }

  /** Shows the entries up to `index` as applied. */
  #show(index: number): void {
    const nowMs = this.#nowMs;
    for (; this.#applied < index; this.#applied++) {
      const entry = this.log.entries[this.#applied];
      if (entry === undefined) break;
      const request = this.log.requestAt(entry.index);
      this.#nowMs = this.#grantCalls.get(request?.text ?? '') ?? nowMs;
      this.#checks.applied(LOG, 0, [entry]);
    }
    this.#nowMs = nowMs;
  }

  #idOf(host: string): bigint {
    return this.#members.find((member) => member.host === host)?.final.memberId ?? 0n;
  }
}
