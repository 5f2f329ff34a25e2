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
  /** Set if the data is not that of a running cluster. */
  readonly source?: string | undefined;
}

/** A folder is a common key prefix that ends with a slash. Its `key` is that prefix. */
export interface Entry {
  readonly kind: 'folder' | 'key';
  readonly key: KeyText;
}

export interface Read {
  /** There is no quorum, so this is one member's local state. */
  readonly isStale: boolean;
}

export interface TreePart extends Read {
  readonly entries: readonly Entry[];
  /** Where the entries that were not read start. */
  readonly next?: KeyText;
}

export interface Counts {
  readonly counts: Readonly<Record<KeyText, number>>;
}

export interface SearchLine extends Read {
  readonly hits: readonly { readonly key: KeyText; readonly around?: string }[];
  /** The number of keys that this line covers, and that follow it. */
  readonly looked: number;
  readonly left: number;
  /** Where the search continues, or null at its end. */
  readonly next: KeyText | null;
  /** Only the keys that the user may read are searched. */
  readonly isRestricted: boolean;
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

export interface ShownValue {
  /** The available display formats, best first. */
  readonly forms: readonly Form[];
  readonly form: Form;
  readonly shown: string;
  /** The characters after `shown`, or for a hex dump the bytes. */
  readonly omitted: number;
  /** The type of a Kubernetes object, such as `apps/v1 Deployment`. */
  readonly type?: string;
  /** Why a Kubernetes object is only shown as hex. */
  readonly reason?: string;
  /** In a format that only kube-apiserver should write. */
  readonly isKubernetes?: boolean;
}

export interface StoredKey extends KeyFacts, ShownValue {
  readonly base64: string;
}

export interface ValueResponse extends Read {
  readonly revision: number;
  /** Absent if the key does not exist. */
  readonly stored?: StoredKey;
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

export interface Finding {
  readonly severity: 'critical' | 'warning' | 'note';
  readonly what: string;
  readonly advice: string;
}

export interface Comparison {
  readonly summary: string;
  readonly findings: readonly Finding[];
}

export interface Health {
  /** As in status/cluster-state.ts. */
  readonly state: {
    readonly code: string;
    readonly title: string;
    readonly cause: string;
    readonly action: string;
    readonly isHealthy: boolean;
  };
  readonly hasQuorum: boolean;
  /** Most severe first. */
  readonly findings: readonly Finding[];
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

export interface Versions extends Read {
  /** Newest first. */
  readonly versions: readonly Version[];
  /** Why the history ends here. Absent at the limit of the request. */
  readonly end?: 'created' | 'compacted' | 'missing';
}

export interface EarlierVersions extends Pick<Versions, 'versions'> {
  /** The number of older ones. */
  readonly omitted: number;
  /** 0 if nothing has been compacted. */
  readonly compactRevision: number;
}

export interface Difference {
  /** Each begins with ' ', '+' or '-', or gives the position of the next. */
  readonly lines: readonly string[];
  readonly note: string;
}

/** The outcome of a request that can be stopped (see jobs.ts). */
export interface JobResult<Report> {
  /** The last one. */
  readonly report: Report | undefined;
  readonly isStopped: boolean;
  readonly failure?: Problem;
}

/** Numbers of keys so far. */
export interface ChangeReport {
  readonly changed: number;
  /** Skipped, because another client wrote them after they were displayed. */
  readonly conflicts?: number;
  /** The first of those keys. */
  readonly conflicting?: readonly KeyText[];
  /** Skipped, because their lease no longer exists. */
  readonly expired?: number;
}

export interface DeletePreview {
  /** The first keys that would be deleted. */
  readonly keys: readonly KeyText[];
  readonly count: number;
  readonly revision: number;
}

export interface LiveEvent extends Version {
  /** The start of the value. */
  readonly preview: string;
}

export interface Changes extends Read {
  /** Oldest first. */
  readonly events: readonly LiveEvent[];
  /** The events are complete up to `revision`. The cluster is at `latest`. */
  readonly revision: number;
  readonly latest: number;
  /** The number of revisions that were compacted before they could be read. */
  readonly compacted: number;
  /** The cluster was restored, and continues at `revision`. */
  readonly isRestored: boolean;
}

export interface ModRevisions {
  /** One for each requested key, or 0 if it did not exist. */
  readonly modRevisions: readonly number[];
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

/** The keys in one folder that are named after their leases. */
export interface Queue {
  /** Includes the trailing slash. */
  readonly name: KeyText;
  /** Keys with values are an election or a service registry, which look the same. */
  readonly isLock: boolean;
  readonly count: number;
  /** Oldest first. In a lock, the first can be any key under its name. */
  readonly entries: readonly { key: KeyText; lease: string; value: KeyText }[];
}

export interface Leases {
  readonly leases: readonly LeaseFacts[];
  /** Leases beyond the limit, or with keys that the user may not read. */
  readonly unread: number;
  /** The leases were found through the keys that the user may read, and list only those. */
  readonly isRestricted: boolean;
  readonly queues: readonly Queue[];
  readonly queueCount: number;
}

export interface LeasePreview extends Pick<LeaseFacts, 'keys' | 'count'> {
  readonly queues: readonly KeyText[];
  /** Identifies all its keys. */
  readonly digest: string;
}

export interface PrefixSize {
  /** '' for all that are not listed or, with `isKey`, for the keys without a slash. */
  readonly prefix: KeyText;
  /** True for a single key rather than a folder. */
  readonly isKey: boolean;
  readonly keys: number;
  /** Of the current keys and values as they are stored, with their revisions and leases. */
  readonly bytes: number;
  /** Total writes to the existing keys since their creation. */
  readonly writes: number;
}

/** Usage as tracked by the members. */
export interface CountedPrefix extends PrefixSize {
  /** Older revisions that have not been compacted. */
  readonly historyBytes: number;
  readonly reads: number;
  readonly watchers: number;
}

export interface CountedUsage {
  /** Writes and reads are per second, which requires a previous sample. */
  readonly hasRates: boolean;
  readonly sizes: readonly CountedPrefix[];
  /** Members whose reads and watchers are missing. */
  readonly unreachable: number;
}

export interface CountLine extends Read {
  readonly sizes: readonly PrefixSize[];
  readonly looked: number;
  readonly total: number;
}
