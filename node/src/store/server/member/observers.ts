// What other modules observe in a member. The member runs the same without any of them.
import type { KeyChanges, WorkSampler } from '../../../foundation/base/index.ts';
import type { LeaseJournal } from '../../lease/index.ts';
import type { MemberJournal, RequestStages } from '../../accounting/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';

/** `stages` must be given when the member is built. The others can be added before it starts. */
export interface MemberObservers {
  /** Records when requests are proposed, confirmed and applied, to explain slow ones. */
  readonly stages?: RequestStages | undefined;
  /** Measures the time that is spent for each client. */
  readonly work?: WorkSampler | undefined;
  /** Returns the keys that changed since the previous call, for the audit log. */
  readonly takeChanges?: (() => KeyChanges) | undefined;
  readonly memberJournal?: MemberJournal | undefined;
  readonly leaseJournal?: LeaseJournal | undefined;
  /** Called before an entry is applied that may be a timestamp entry of the archive. */
  readonly onTimestamp?: ((entry: Entry) => void) | undefined;
  /**
   * Awaited before the database is copied.
   * @throws StatusError if the data may be corrupt
   */
  readonly beforeCopy?: (() => Promise<void> | undefined) | undefined;
}
