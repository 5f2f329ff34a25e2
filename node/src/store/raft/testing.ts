// Replicas that exchange messages in memory, for tests and benchmarks.
import { SILENT_LOGGER, present, type MemberId } from '../../foundation/base/index.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import { Log } from './log.ts';
import type { ReplicaHost, ReplicaOptions } from './options.ts';
import { Replica } from './replica.ts';

const IDLE_HOST: ReplicaHost = {
  onReadIndex: () => {},
  onProposal: () => {},
  readLogFiles: () => undefined,
  hasWatchers: () => false,
};

export function testOptions(
  id: MemberId,
  voters: MemberId[],
  options: Partial<ReplicaOptions> = {},
): ReplicaOptions {
  return {
    id,
    log: new Log(),
    hardState: { term: 1, vote: 0n },
    members: { voters, learners: [] },
    stored: { index: 0, term: 0 },
    diskCheck: undefined,
    electionTicks: 10,
    preVote: true,
    random: { uint32: () => 0 },
    logger: SILENT_LOGGER,
    host: IDLE_HOST,
    ...options,
  };
}

export const testReplica = (...args: Parameters<typeof testOptions>): Replica =>
  new Replica(testOptions(...args));

/** Members 1 to `size`, led by member 1. */
export class Group {
  readonly replicas: Replica[];
  readonly hungDisks = new Set<MemberId>();
  /** Returns false to lose the message. */
  delivers: (message: Message) => boolean = () => true;
  private readonly isWriting: boolean[] = [];

  constructor(size: number, hostOf: (id: MemberId) => Partial<ReplicaHost> = () => ({})) {
    const ids = Array.from({ length: size }, (_, at) => BigInt(at + 1));
    this.replicas = ids.map((id) =>
      testReplica(id, ids, { host: { ...IDLE_HOST, ...hostOf(id) } }),
    );
    while (!this.member(1n).isLeader) this.tick();
  }

  member(id: MemberId): Replica {
    return present(this.replicas[Number(id) - 1], 'the member exists');
  }

  tick(count = 1): void {
    for (; count > 0; count--) {
      for (const replica of this.replicas) replica.tick();
      this.settle();
    }
  }

  /** Runs until nothing is left to do. */
  settle(sendsDeferred = true): void {
    while (this.step(false) || (sendsDeferred && this.step(true)));
  }

  private step(sendsDeferred: boolean): boolean {
    let isBusy = false;
    for (let at = 0; at < this.replicas.length; at++) {
      const replica = this.replicas[at]!;
      if (replica.startWrite() !== undefined) this.isWriting[at] = true;
      for (const message of replica.flush(sendsDeferred)) {
        if (this.delivers(message)) this.member(message.to).receive(message);
        isBusy = true;
      }
      const work = replica.nextToApply();
      if (Array.isArray(work)) replica.appliedTo(replica.log.applied + work.length);
      isBusy ||= Array.isArray(work);
      if (!this.isWriting[at] || this.hungDisks.has(replica.status.id)) continue;
      this.isWriting[at] = false;
      replica.finishWrite();
      isBusy = true;
    }
    return isBusy;
  }
}
