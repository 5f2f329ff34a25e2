// The active limits, kept in sync with their keys in the store.
import {
  bytesFromLatin1,
  latin1FromBytes,
  messageOf,
  textFromUtf8,
  utf8FromText,
  type Clock,
  type LeaseId,
  type Logger,
} from '../../../foundation/base/index.ts';
import type { MvccStore } from '../../storage/index.ts';
import { overlaps, type TextRange } from '../requests/key-range.ts';
import { LIMITS_PREFIX, readLimits, subjectOf, type SubjectKind } from './limit.ts';
import { LimitedSubject } from './limited-subject.ts';

const FIRST = utf8FromText(LIMITS_PREFIX);
/** The heap cost of a limit. Its name refers to the key in the index. */
const LIMIT_BYTES = 1024;
const LOGGED_KEY_LENGTH = 256;

export class LimitTable {
  isEmpty = true;
  /** Called after the limits change. */
  onLoaded: (() => void) | undefined;
  private readonly store: MvccStore;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private known = new Map<string, LimitedSubject>();
  private byKind: Record<SubjectKind, Map<string, LimitedSubject>> = newKinds();
  private leases = new Set<LeaseId>();
  /** The distinct lengths of the prefixes, ascending. */
  private lengths: readonly number[] = [];

  constructor(store: MvccStore, clock: Clock, logger: Logger) {
    this.store = store;
    this.clock = clock;
    this.logger = logger;
    let isStale = false;
    store.onChanges.add((_revision, events, hasMore) => {
      for (const { kv } of events) {
        if (kv === undefined || !isLimitKey(kv.key)) continue;
        isStale = true;
        break;
      }
      if (!isStale || hasMore) return;
      isStale = false;
      this.load();
    });
    store.onRestored.add(() => this.load());
    this.load();
  }

  get heapBytes(): number {
    return this.known.size * LIMIT_BYTES;
  }

  /** The user, the certificate and the prefixes whose limits apply to a request. */
  subjectsOf(user: string, certificate: string, ranges: readonly TextRange[]): Set<LimitedSubject> {
    const found = new Set<LimitedSubject>();
    for (const limited of [this.named('user', user), this.named('certificate', certificate)])
      if (limited !== undefined) found.add(limited);
    for (const range of ranges) {
      if (range.end === '') this.addPrefixesOf(range.key, found);
      else {
        for (const limited of this.byKind.prefix.values())
          if (limited.prefix !== undefined && overlaps(range, limited.prefix)) found.add(limited);
      }
    }
    return found;
  }

  /** Whether revoking the lease would delete a limit. */
  usesLease(id: LeaseId): boolean {
    return id !== 0n && this.leases.has(id);
  }

  private named(kind: 'user' | 'certificate', name: string): LimitedSubject | undefined {
    const subjects = this.byKind[kind];
    if (name === '' || subjects.size === 0) return undefined;
    return subjects.get(latin1FromBytes(utf8FromText(name)));
  }

  private addPrefixesOf(key: string, found: Set<LimitedSubject>): void {
    for (const length of this.lengths) {
      if (length > key.length) return;
      const limited = this.byKind.prefix.get(key.slice(0, length));
      if (limited !== undefined) found.add(limited);
    }
  }

  /** The keys under the prefix, including deleted ones. */
  private *keys(): Generator<string> {
    const { store } = this;
    for (
      let keys = store.keysFrom(LIMITS_PREFIX);
      keys.length > 0;
      keys = store.keysFrom(`${keys.at(-1)}\0`)
    )
      for (const key of keys) {
        if (!key.startsWith(LIMITS_PREFIX)) return;
        yield key;
      }
  }

  private load(): void {
    const before = this.known;
    this.known = new Map();
    this.byKind = newKinds();
    this.leases = new Set();
    const nowMs = this.clock.monotonicMs();
    // One value at a time, because a client can store anything under the prefix.
    for (const text of this.keys()) {
      const [stored] = this.store.range(bytesFromLatin1(text), undefined, { isPart: true }).kvs;
      if (stored === undefined) continue;
      const key = text.slice(0, LOGGED_KEY_LENGTH);
      const { value, lease } = stored;
      this.leases.add(lease);
      const subject = subjectOf(text);
      try {
        if (subject === undefined)
          throw new Error('the key does not name a user, certificate or prefix');
        const limits = readLimits(textFromUtf8(value) ?? '');
        const limited = before.get(text) ?? new LimitedSubject(subject, this.store);
        limited.change(limits, nowMs);
        this.known.set(text, limited);
        this.byKind[subject.kind].set(subject.name, limited);
      } catch (error) {
        const why = messageOf(error);
        this.logger.warn('ignoring an invalid limit', { key, error: why });
      }
    }
    const lengths = [...this.byKind.prefix.keys()].map((prefix) => prefix.length);
    this.lengths = [...new Set(lengths)].toSorted((a, b) => a - b);
    this.isEmpty = this.known.size === 0;
    this.onLoaded?.();
  }
}

function isLimitKey(key: Uint8Array): boolean {
  if (key.length < FIRST.length || key[0] !== FIRST[0]) return false;
  return FIRST.every((byte, at) => byte === key[at]);
}

const newKinds = (): Record<SubjectKind, Map<string, LimitedSubject>> => ({
  user: new Map(),
  certificate: new Map(),
  prefix: new Map(),
});
