// Combines the intact pages of several databases of one cluster. A record never changes once it is
// written, so any member can supply it. In the other buckets, another commit may have other values.
import { compareBytes, equalBytes, utf8FromText } from '../../../foundation/base/index.ts';
import {
  mainOf,
  type Backend,
  type DamagedFile,
  type KeyBounds,
  type Pair,
} from '../../../store/storage/index.ts';
import { positionIn } from '../../../store/apply/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';

/** What a client can observe besides the keys. A restore replaces the member list. */
const STATE_BUCKETS = ['meta', 'lease', 'auth', 'authUsers', 'authRoles', 'alarm', 'cluster'];
const ACCOUNT_BUCKETS = ['authUsers', 'authRoles'];
const ALL: Gap = { after: undefined, before: undefined, remains: [] };
const COMPACTION_KEYS = ['scheduledCompactRev', 'finishedCompactRev'].map(utf8FromText);
const AUTH_ENABLED_KEY = utf8FromText('authEnabled');

/** One commit of one database. */
export class Source {
  readonly file: DamagedFile;
  /** The database's applied index. Undefined if that is lost. */
  readonly index: number | undefined;
  /** The scheduled and the finished compaction. */
  readonly compactions: readonly number[];
  /** Equal in commits with the same users and roles; undefined if that is lost. */
  readonly authState: string | undefined;
  /** False if the setting is lost. */
  readonly isAuthEnabled: boolean;

  constructor(file: DamagedFile) {
    this.file = file;
    const meta = this.whole('meta');
    const get = (wanted: Uint8Array) => meta?.find(({ key }) => equalBytes(key, wanted))?.value;
    const auth = this.whole('auth');
    this.authState = auth?.map(({ value }) => value).join(' ');
    this.isAuthEnabled =
      auth?.some(({ key, value }) => equalBytes(key, AUTH_ENABLED_KEY) && value[0] === 1) === true;
    this.index = meta && positionIn(get).index;
    this.compactions = COMPACTION_KEYS.map(get).map((value) => (value ? mainOf(value) : 0));
  }

  /** Undefined unless all of the bucket is readable. */
  whole(bucket: string): Pair[] | undefined {
    const items = [...this.file.read(bucket)];
    return items.every((item) => 'key' in item) ? items : undefined;
  }

  /** The intact pairs within `gap`, and the smaller gaps that remain between them. */
  *within(bucket: string, gap: Gap): Generator<Pair | Gap> {
    const { before, remains } = gap;
    let { after } = gap;
    let lost: readonly Pair[] | undefined;
    for (const item of this.file.read(bucket, gap)) {
      if (!('key' in item)) lost = [...(lost ?? remains), ...item.remains];
      else if (after !== undefined && compareBytes(item.key, after) <= 0) lost = undefined;
      else if (before !== undefined && compareBytes(item.key, before) >= 0) break;
      else {
        if (lost !== undefined) yield { after, before: item.key, remains: lost };
        lost = undefined;
        yield item;
        after = item.key;
      }
    }
    if (lost !== undefined) yield { after, before, remains: lost };
  }

  /** Whether an intact record shows that this commit had reached the revision `key`. */
  reaches(key: Uint8Array): boolean {
    for (const item of this.file.read('key', { after: key, before: undefined }))
      if ('key' in item && compareBytes(item.key, key) >= 0) return true;
    return false;
  }

  /** Whether the log can continue from here without anything that another commit must supply. */
  get isComplete(): boolean {
    const after = Uint8Array.of(0xff);
    const last = [...this.file.read('key', { after, before: undefined })].at(-1);
    const hasEnd = last === undefined || 'key' in last;
    return hasEnd && STATE_BUCKETS.every((bucket) => this.whole(bucket) !== undefined);
  }
}

/** Records may be missing between two keys of a bucket. */
export interface Gap extends KeyBounds {
  readonly remains: readonly Pair[];
}

export class Merge {
  readonly base: Source;
  /** The commits that records were taken from. */
  readonly used = new Set<Source>();
  readonly gaps: Gap[] = [];
  /** The incomplete buckets, with the missing records that their damaged pages appear to hold. */
  readonly lostRecords = new Map<string, readonly Pair[]>();
  /** Buckets with records from a commit at another index. */
  readonly foreignBuckets = new Set<string>();
  /** Records came from a database that had compacted others, so a deleted key may reappear. */
  mixesCompactions = false;
  /** The leases that keys refer to, if the lease bucket is incomplete. */
  readonly usedLeases = new Set<bigint>();
  private readonly others: readonly Source[];

  /** @param sources at least one */
  constructor(sources: readonly Source[]) {
    const newestFirst = sources.toSorted((a, b) => (b.index ?? -1) - (a.index ?? -1));
    this.base = newestFirst.find(({ isComplete }) => isComplete) ?? newestFirst[0]!;
    this.others = newestFirst.filter((source) => source !== this.base);
  }

  async writeTo(target: Backend): Promise<void> {
    const names = new Set([...STATE_BUCKETS, ...this.base.file.bucketNames]);
    names.delete('key');
    for (const name of names) this.copyBucket(name, target);
    target.createBucket('key');
    const keys = target.bucket('key');
    for (const { key, value } of this.records([this.base, ...this.others], ALL)) {
      keys.append(key, value);
      if (this.lostRecords.has('lease')) this.usedLeases.add(decode(KeyValue, value).lease);
      await target.backpressure();
    }
  }

  private copyBucket(name: string, target: Backend): void {
    const { base, others } = this;
    target.createBucket(name);
    const bucket = target.bucket(name);
    const isAccounts = ACCOUNT_BUCKETS.includes(name) && base.authState !== undefined;
    const same = others.filter((one) =>
      isAccounts ? one.authState === base.authState : one.index === base.index,
    );
    // Accounts from another moment could bring back a revoked password or permission.
    const foreign = isAccounts ? [] : others.filter((one) => !same.includes(one));
    let gaps = [ALL];
    for (const source of [base, ...same, ...foreign]) {
      const found = gaps.flatMap((gap) => [...source.within(name, gap)]);
      gaps = found.filter((item) => 'remains' in item);
      for (const item of found) if ('key' in item) bucket.put(item.key, item.value);
      const hasHelped = gaps.length === 0 || gaps.length < found.length;
      if (hasHelped) this.used.add(source);
      if (hasHelped && foreign.includes(source) && STATE_BUCKETS.includes(name))
        this.foreignBuckets.add(name);
      if (gaps.length === 0) return;
    }
    const lost = gaps
      .flatMap(({ remains }) => remains)
      .filter(({ key }) => bucket.get(key) === undefined);
    if (STATE_BUCKETS.includes(name)) this.lostRecords.set(name, lost);
  }

  /** The records within `gap`. What the first source lacks comes from the following ones. */
  private *records([source, ...rest]: readonly Source[], gap: Gap): Generator<Pair> {
    if (source === undefined) return void this.gaps.push(gap);
    const { before } = gap;
    const lead = source === this.base ? 0 : (source.index ?? -1) - (this.base.index ?? Infinity);
    // Only a commit at the same index shows where the base ends.
    if (before === undefined && lead !== 0) return yield* this.records(rest, gap);
    let { after } = gap;
    for (const item of source.within('key', gap)) {
      if ('key' in item) {
        this.used.add(source);
        if (source !== this.base) this.noteCompaction(source, item.key);
        yield item;
        after = item.key;
      } else {
        yield* this.records(rest, item);
        if (item.before === before) return;
      }
    }
    if (before !== undefined && lead < 0 && !source.reaches(before))
      yield* this.records(rest, { ...gap, after });
  }

  private noteCompaction(source: Source, key: Uint8Array): void {
    const all = [...source.compactions, ...this.base.compactions];
    if (mainOf(key) <= Math.max(...all) && new Set(all).size > 1) this.mixesCompactions = true;
  }
}
