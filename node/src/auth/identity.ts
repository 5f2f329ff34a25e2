// The user who makes a request, as its entry in the log says it.

export interface Identity {
  readonly username: string;
  /** The revision of users and roles at which this was known; 0 for a client that has not logged in. */
  readonly authRevision: number;
}

export const ANONYMOUS: Identity = { username: '', authRevision: 0 };

/** The user, and the role, that may do everything. */
export const ROOT = 'root';
