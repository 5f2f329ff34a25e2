// Hashes one part of the database file. It covers only what is identical on healthy members,
// whatever their flags, their history and their progress with compaction.
import { EMPTY_BYTES, crc32c, keyAfter } from '../../../foundation/base/index.ts';
import { compactionIn, mainOf, revisionBytes, type BackendSnapshot } from '../../storage/index.ts';
import type { CheckedMember } from '../deps.ts';
import { MAX_SLICE_MS } from './budget.ts';
import { isDamage } from './damage.ts';
import type { KeysPart, Part, StatePart } from './parts.ts';
import type { Scrubber } from './scrubber.ts';
import { BUCKETS, passwordSalt, type Select } from './state-parts.ts';

/** A slice takes about a millisecond. */
const SLICE_BYTES = 1024 * 1024;
const SLICE_RECORDS = 1_000;
const SLICES_PER_PART = 32;

export interface PartHash {
  /** The part that was hashed. If the request had no `to`, it is filled in. */
  readonly part: Part;
  readonly hash: number;
  /** See HashRequest. */
  readonly salts: number | undefined;
  /** The hash describes the state at this applied index or shortly before it. */
  readonly index: number;
  readonly compactRevision: number;
  /** Whether nothing has modified the part since before it was read. */
  readonly isCurrent: () => boolean;
}

export class Hasher {
  private readonly member: CheckedMember;
  private readonly scrubber: Scrubber;

  constructor(member: CheckedMember, scrubber: Scrubber) {
    this.member = member;
    this.scrubber = scrubber;
  }

  /**
   * @param compactRevision defaults to the member's own
   * @returns undefined if a later compaction or a leader's snapshot interfered
   * @throws EtcdError Stopped, or the error from a damaged database
   */
  hash(part: Part, isUrgent: boolean, compactRevision?: number): Promise<PartHash | undefined> {
    const job = (spend: (durationMs: number) => void) => this.read(part, compactRevision, spend);
    return isUrgent ? job(() => {}) : this.scrubber.budget.run(job);
  }

  private async read(
    part: Part,
    wantedCompaction: number | undefined,
    spend: (durationMs: number) => void,
  ): Promise<PartHash | undefined> {
    const { member } = this;
    const { backend, store, consistentIndex } = member.state;
    const compactRevision = wantedCompaction ?? store.compactRevision;
    const isSameFile = () => !member.snapshots.isInstalling && member.state.backend === backend;
    const isIntact = () =>
      isSameFile() && (part.name !== 'keys' || store.compactRevision <= compactRevision);
    if (!isIntact()) return undefined;
    const version = this.versionOf(part);
    const { revision } = store;
    const file = await backend.onDisk();
    const { index } = consistentIndex;
    const scan = new Scan(member, file, spend);
    try {
      if (part.name === 'keys') await scan.addKeys(part, revision, compactRevision);
      else await scan.addState(part, revision);
    } catch (error) {
      if (isDamage(error) && isSameFile()) this.scrubber.report(error);
      throw error;
    } finally {
      file.close();
    }
    if (!isIntact()) return undefined;
    return {
      part: part.name === 'keys' ? { ...part, to: part.to ?? scan.to ?? part.from + 1 } : part,
      hash: scan.hash,
      salts: scan.salts,
      index,
      compactRevision,
      isCurrent: () => isSameFile() && this.versionOf(part) === version,
    };
  }

  /** A number that grows whenever the part is modified. */
  private versionOf({ name }: Part): number {
    const { store, backend } = this.member.state;
    if (name === 'keys') return 0;
    if (name === 'revision') return store.revision;
    if (name === 'compaction') return store.compactRevision;
    return Object.keys(BUCKETS[name]).reduce((sum, bucket) => sum + backend.editsOf(bucket), 0);
  }
}

class Scan {
  hash = 0;
  salts: number | undefined;
  /** Where a range of revisions ended. */
  to: number | undefined;
  private slices = 0;
  private readonly member: CheckedMember;
  private readonly file: BackendSnapshot;
  private readonly spend: (durationMs: number) => void;

  constructor(member: CheckedMember, file: BackendSnapshot, spend: (durationMs: number) => void) {
    this.member = member;
    this.file = file;
    this.spend = spend;
  }

  async addState({ name }: StatePart, revision: number): Promise<void> {
    if (name === 'passwords') {
      await this.add('authUsers', EMPTY_BYTES, passwordSalt, () => false);
      this.salts = this.hash;
    }
    for (const [bucket, select] of Object.entries(BUCKETS[name]))
      await this.add(bucket, EMPTY_BYTES, select, () => false);
    if (name === 'revision') this.hash = revision;
    if (name === 'compaction') this.hash = compactionIn(this.file.bucket('meta'));
  }

  async addKeys({ from, to }: KeysPart, revision: number, compactRevision: number): Promise<void> {
    const { store } = this.member;
    let end = to ?? Math.max(revision, from) + 1;
    const isEnd = (key: Uint8Array): boolean => {
      const main = mainOf(key);
      if (to === undefined && this.slices >= SLICES_PER_PART) end = Math.min(end, main + 1);
      return main >= end;
    };
    const select: Select = (value, key) =>
      store.outlives(compactRevision, key, value) ? value : undefined;
    await this.add('key', revisionBytes(from, 0), select, isEnd);
    this.to = end;
  }

  private async add(
    name: string,
    first: Uint8Array,
    select: Select,
    isEnd: (key: Uint8Array) => boolean,
  ): Promise<void> {
    const { clock } = this.member.world;
    const bucket = this.file.bucket(name);
    for (let from: Uint8Array | undefined = first; from !== undefined; this.slices++) {
      const startedMs = clock.monotonicMs();
      const start: Uint8Array = from;
      let bytes = 0;
      let records = 0;
      from = undefined;
      const visit = (key: Uint8Array, value: Uint8Array): boolean => {
        if (isEnd(key)) return false;
        const selected = select(value, key);
        if (selected !== undefined) this.hash = crc32c(crc32c(this.hash, key), selected);
        bytes += value.length;
        if (++records < SLICE_RECORDS && bytes < SLICE_BYTES) return true;
        from = keyAfter(key);
        return false;
      };
      bucket.forEach(start, undefined, visit, 'once');
      this.spend(Math.min(clock.monotonicMs() - startedMs, MAX_SLICE_MS));
      await clock.yieldNow();
    }
  }
}
