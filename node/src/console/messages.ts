// The JSON messages between the console's server and its page: one object per response, or one per
// line for streamed responses.
export type { ImportLine, ImportedKey } from '../key-import/report.ts';

/**
 * A possibly binary key. Each invalid UTF-8 byte is encoded as the lone surrogate U+DC00 + byte
 * (see key-text.ts).
 */
export type KeyText = string;

/** Why a request failed, and what to do. */
export interface Problem {
  readonly kind: 'rights' | 'quorum' | 'changed' | 'request' | 'other';
  readonly message: string;
  readonly advice?: string;
}

export interface About {
  readonly version: string;
  readonly endpoints: readonly string[];
  /** The authenticated user, or '' if there is none. */
  readonly user: string;
  readonly isWritable: boolean;
}

/** A folder is a common key prefix that ends with a slash. Its `key` is that prefix. */
export interface Entry {
  readonly kind: 'folder' | 'key';
  readonly key: KeyText;
}

export interface TreeLine {
  readonly entries: readonly Entry[];
  /**
   * Where the next page of this level starts. Set only on the last line, and only if there are more
   * entries.
   */
  readonly next?: KeyText;
  readonly revision: number;
  /** There is no quorum, so this is one member's local state. */
  readonly isStale: boolean;
}

export interface SearchLine {
  readonly hits: readonly { readonly key: KeyText; readonly around?: string }[];
  /** Number of keys scanned so far, out of `total`. */
  readonly looked: number;
  readonly total: number;
  readonly next?: KeyText;
  readonly isStale: boolean;
}

export type Form = 'yaml' | 'json' | 'text' | 'hex';

/** A key at one revision. */
export interface KeyFacts {
  readonly key: KeyText;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** In hex, as etcdctl prints it; '' if the key has no lease. */
  readonly lease: string;
  readonly bytes: number;
}

export interface ValueResponse {
  /** Absent if the key does not exist at that revision. */
  readonly facts?: KeyFacts;
  /** The available display formats, best first. */
  readonly forms: readonly Form[];
  readonly form: Form;
  readonly shown: string;
  /** The type of a Kubernetes object, such as `apps/v1 Deployment`. */
  readonly type?: string;
  /** `shown` is truncated. */
  readonly isCut: boolean;
  readonly revision: number;
  readonly isStale: boolean;
}

/** A complete value for editing. */
export interface EditResponse {
  readonly base64: string;
  /** The key's modRevision. */
  readonly revision: number;
  readonly isJson: boolean;
}

export interface MemberHealth {
  readonly id: string;
  readonly name: string;
  readonly endpoint: string;
  /** `up`: the member rejects the status request, for example because of missing credentials. */
  readonly role: 'leader' | 'follower' | 'learner' | 'no leader' | 'up' | 'unreachable';
  /** Why there is no status. */
  readonly error?: string | undefined;
  readonly version?: string;
  /** Absent for a member that runs etcd. */
  readonly binnacleVersion?: string | undefined;
  readonly revision?: number;
  /** Number of applied entries by which it trails the most advanced member. */
  readonly behind?: number;
  readonly dbBytes?: number;
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
  readonly tookMs?: number;
  /** Since the member started; absent if its metrics are unavailable. */
  readonly leaderChanges?: number | undefined;
  readonly certificate?: { readonly subject: string; readonly notAfterMs: number } | undefined;
}

export interface Health {
  readonly hasQuorum: boolean;
  /** Most severe first. */
  readonly findings: readonly {
    readonly severity: 'critical' | 'warning' | 'note';
    readonly what: string;
    readonly advice: string;
  }[];
  readonly members: readonly MemberHealth[];
  /** Absent if no backup job reports a status. */
  readonly backup:
    { lastVerifiedMs: number | undefined; lastError: string | undefined } | undefined;
  /** Absent unless a job reports on backup.secondary. */
  readonly secondaryBackup?: Health['backup'];
  /** The lag of the continuous archive, as text. Absent while archiving is off. */
  readonly archive?: string | undefined;
}

/** One change to a key. For a deletion, only the key and revision are meaningful. */
export interface Version extends KeyFacts {
  readonly type: 'put' | 'delete';
  /**
   * A revision at which this version can still be read, even if its modRevision has been compacted.
   */
  readonly readableAt: number;
}

export interface HistoryLine {
  readonly versions: readonly Version[];
  /** Why the history ends here. */
  readonly end?: 'created' | 'compacted' | 'missing';
}

export interface DifferenceResponse {
  readonly isTooLarge: boolean;
  /** Lines begin with ' ', '+' or '-'. */
  readonly parts: readonly { readonly at: number; readonly lines: readonly string[] }[];
}

export interface DeletePreview {
  /** The first keys that would be deleted. */
  readonly keys: readonly KeyText[];
  readonly count: number;
  readonly revision: number;
}

export interface DeleteLine {
  readonly deleted: number;
  /** Keys that were kept because another client wrote them after the preview. */
  readonly changed: readonly KeyText[];
}

export interface LiveEvent extends Version {
  /** The start of the value. */
  readonly preview: string;
}

export interface LiveLine {
  readonly events: readonly LiveEvent[];
  readonly revision: number;
}

export interface LeaseFacts {
  /** In hex. */
  readonly id: string;
  /** Remaining seconds, out of `grantedTtl`. */
  readonly ttl: number;
  readonly grantedTtl: number;
  /** Number of attached keys. `keys` lists only the first ones. */
  readonly count: number;
  readonly keys: readonly KeyText[];
}

export interface LockFacts {
  /** Includes the trailing slash. */
  readonly name: KeyText;
  readonly count: number;
  /** The first entry holds the lock, and the others are waiting. */
  readonly holders: readonly {
    readonly key: KeyText;
    readonly lease: string;
    readonly createRevision: number;
    readonly value: string;
  }[];
}

export interface PrefixSize {
  readonly prefix: KeyText;
  /** True for a single key rather than a folder. */
  readonly isKey: boolean;
  readonly keys: number;
  readonly bytes: number;
  /** Total writes to the existing keys since their creation. */
  readonly writes: number;
}

/** Usage as tracked by the members. */
export interface CountedPrefix extends PrefixSize {
  /** The part of `bytes` used by older revisions that have not been compacted. */
  readonly historyBytes: number;
  readonly reads: number;
  readonly watchers: number;
}

export interface CountedUsage {
  /** Writes and reads are per second, which requires a previous sample. */
  readonly hasRates: boolean;
  readonly sizes: readonly CountedPrefix[];
}

export interface CountLine {
  readonly sizes: readonly PrefixSize[];
  /** The total of all unlisted prefixes. */
  readonly other: PrefixSize;
  readonly looked: number;
  readonly total: number;
}
