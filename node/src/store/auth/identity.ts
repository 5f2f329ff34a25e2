// The user behind a request, as recorded in its log entry.

export interface Identity {
  readonly username: string;
  /**
   * The auth revision at which the user was identified, or 0 for a client that is not logged in.
   */
  readonly authRevision: number;
}

export const ANONYMOUS: Identity = { username: '', authRevision: 0 };

/** The name of both the superuser and its role. */
export const ROOT = 'root';

/** Users with this role may compact the history, which otherwise requires the root role. */
export const COMPACTION_ROLE = 'binnacle-compaction';
