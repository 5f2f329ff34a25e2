// A timekeeper whose proposals wait until the test applies them.
import type { LeaseId } from '../../../foundation/base/ids.ts';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import type { Clock } from '../../../foundation/base/world.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { LeaseTable } from '../table.ts';
import { Timekeeper, type LeaseEnd } from '../timekeeper.ts';

type Request = Partial<InternalRaftRequest>;

export class FakeLeader {
  readonly timekeeper: Timekeeper;
  readonly proposals: (Request & PromiseWithResolvers<object>)[] = [];
  readonly unappliedRevocations = { isCommitted: () => false, all: () => new Set<LeaseId>() };
  /** Why each lease ended, according to the journal. */
  readonly ends: LeaseEnd[] = [];
  isConfirmedLeader = true;
  confirmLeadership = (): Promise<boolean> => Promise.resolve(true);
  caughtUp = (): Promise<void> => Promise.resolve();
  private readonly table: LeaseTable;

  constructor(table: LeaseTable, clock: Clock, takesCheckpoints = false) {
    const logger = SILENT_LOGGER;
    this.table = table;
    this.timekeeper = new Timekeeper({
      table,
      unappliedRevocations: this.unappliedRevocations,
      clock,
      logger,
      takesCheckpoints,
      member: this,
      journal: { expire: () => undefined, ended: (_lease, _keys, why) => void this.ends.push(why) },
    });
    this.timekeeper.startTerm(0);
  }

  proposeAsLeader(request: Request): Promise<object> {
    const outcome = Promise.withResolvers<object>();
    this.proposals.push({ ...request, ...outcome });
    return outcome.promise;
  }

  apply(count = Infinity): void {
    for (const { leaseRevoke, leaseCheckpoint, resolve } of this.proposals.splice(0, count)) {
      const lease = leaseRevoke && this.table.lookup(leaseRevoke.id);
      if (lease !== undefined) this.table.remove(lease, []);
      for (const { id, remainingTtl } of leaseCheckpoint?.checkpoints ?? [])
        this.table.checkpoint(id, remainingTtl);
      resolve({});
    }
  }

  /** The leases that one poll proposes to revoke. */
  async expired(): Promise<LeaseId[]> {
    const before = this.proposals.length;
    await this.timekeeper.poll();
    return this.proposals.slice(before).flatMap(({ leaseRevoke }) => leaseRevoke?.id ?? []);
  }
}
