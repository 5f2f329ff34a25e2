// What usage statistics and the audit log need from a member. `server` implements it.
import type { KeyChanges, Logger, World, WorkSampler } from '../base/index.ts';
import type { MemberApi } from '../api/index.ts';
import type { ServerConfig } from '../config/index.ts';
import type { LeaseJournal } from '../lease/index.ts';
import type { MvccStore } from '../storage/index.ts';
import type { WatchHub } from '../watch/index.ts';
import type { ConfChange } from '../wire/gen/raft.ts';

/**
 * Records each membership change that this member executes.
 * @param reason why the member made the change automatically; undefined if a client requested it
 * @param execute resolves once the change is applied
 */
export type MemberJournal = (
  change: ConfChange,
  reason: string | undefined,
  execute: () => Promise<void>,
) => Promise<void>;

/** The writable fields are hooks, which the member calls if they are set. */
export interface ObservedMember extends MemberApi {
  readonly config: Pick<ServerConfig, 'name' | 'usageDepth'>;
  readonly world: World;
  readonly logger: Logger;
  readonly store: MvccStore;
  readonly hub: WatchHub;
  readonly timekeeper: { journal: LeaseJournal | undefined };
  readonly isLeader: boolean;
  readonly state: {
    stages: { applying(nowMs: number): void; applied(nowMs: number): void } | undefined;
    work: WorkSampler | undefined;
    takeChanges: (() => KeyChanges) | undefined;
  };
  readonly proposer: { onProposed: (() => void) | undefined };
  readonly reads: { onRequested: (() => void) | undefined; onConfirmed: (() => void) | undefined };
  readonly reconfiguration: { journal: MemberJournal | undefined };
}
