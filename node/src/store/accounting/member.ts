// What usage statistics and the audit log need from a member. `server` implements it.
import type { Logger, World } from '../../foundation/base/index.ts';
import type { MemberApi } from '../api/index.ts';
import type { ServerConfig } from '../server-flags/index.ts';
import type { MvccStore } from '../storage/index.ts';
import type { WatchHub } from '../watch/index.ts';
import type { ConfChange } from '../../foundation/wire/gen/raft.ts';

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

export interface ObservedMember extends MemberApi {
  readonly config: Pick<ServerConfig, 'name' | 'usageDepth'>;
  readonly world: World;
  readonly logger: Logger;
  readonly store: MvccStore;
  readonly hub: WatchHub;
  readonly isLeader: boolean;
}
