// The key count and stored-bytes quotas of one prefix. The member that receives a write checks them
// before proposing it, because a check at apply time would give a different result on etcd members
// and on older versions.
import { EtcdError, bytesFromLatin1 } from '../../../foundation/base/index.ts';
import { isWrite, type Branch, type KeyOperation } from '../../apply/index.ts';
import type { MvccStore, StoredSize } from '../../storage/index.ts';
import { overlaps, rangeOf, type Prefix } from '../requests/key-range.ts';
import type { LimitName, Limits } from './limit.ts';

/** The subject whose limits a quota enforces. */
interface QuotaOwner {
  readonly limits: Limits;
  exceededError(name: LimitName, advice: string): Error;
}

/** Upper bound on what a revision stores besides its key and value. */
const RECORD_BYTES = 56;
/** The length of the hexadecimal lease ID at the end of a lock key. */
const LEASE_SUFFIX_BYTES = 16;
const HEXADECIMAL = /^[0-9a-f]*$/;
/** Repeatedly shrinking a value by this factor adds at most nine times its size to the history. */
const SHRINK_FACTOR = 0.9;

/** Safe as a sentinel, because keys are never empty. */
const UNNAMED = '';

export type QuotaStore = Pick<MvccStore, 'sizeOf' | 'range'>;

interface Write {
  readonly operation: KeyOperation;
  /** UNNAMED for a range, and for a lock key whose name is not known yet. */
  readonly key: string;
  /** 0 for a deletion. */
  readonly bytes: number;
}

export class PrefixQuota {
  private readonly limited: QuotaOwner;
  private readonly prefix: Prefix;
  private readonly store: QuotaStore;
  /** Writes that are admitted and not yet applied, by key. */
  private readonly pending = new Map<string, Set<Write>>();
  private pendingBytes = 0;

  constructor(limited: QuotaOwner, prefix: Prefix, store: QuotaStore) {
    this.limited = limited;
    this.prefix = prefix;
    this.store = store;
  }

  /**
   * Reserves space for the puts of a request, whichever branch it takes, until the returned
   * function is called.
   * @throws EtcdError NoSpace; StatusError ResourceExhausted for too many keys
   */
  reserve(operations: readonly KeyOperation[]): (() => void) | undefined {
    const writes = this.writesOf(operations);
    if (!writes.some(isPut)) return undefined;
    const size = this.store.sizeOf(this.prefix.first, this.prefix.after);
    let bytes = 0;
    for (const skipped of ['failure', 'success'] satisfies Branch[]) {
      const taken = writes.filter(({ operation }) => operation.branch !== skipped);
      bytes = Math.max(bytes, this.checkBytes(taken.filter(isPut), size));
      this.checkKeys(taken, size);
    }
    return this.hold(writes, bytes);
  }

  private writesOf(operations: readonly KeyOperation[]): Write[] {
    const writes: Write[] = [];
    for (const operation of operations) {
      if (!isWrite(operation)) continue;
      const range = rangeOf(operation);
      if (!overlaps(range, this.prefix)) continue;
      const key = range.end === '' ? range.key : UNNAMED;
      // A lease ID follows the name of a lock, so its key cannot fall into every prefix under that
      // name.
      if (key === UNNAMED && !HEXADECIMAL.test(this.prefix.first.slice(range.key.length))) continue;
      writes.push({ operation, key, bytes: this.bytesOf(operation, key) });
    }
    return writes;
  }

  private bytesOf({ key, stores }: KeyOperation, name: string): number {
    if (stores === undefined) return 0;
    const bytes = RECORD_BYTES + key.length + stores.value.length;
    if (name === UNNAMED) return bytes + LEASE_SUFFIX_BYTES;
    if (!stores.ignoreValue) return bytes;
    // The existing value is stored again, although the request does not include it.
    const stored = bytes + this.valueBytesOf(name);
    return this.pendingOf(name).reduce((most, write) => Math.max(most, write.bytes), stored);
  }

  /** Returns the bytes that the puts add. */
  private checkBytes(puts: readonly Write[], size: StoredSize): number {
    const bytes = puts.reduce((sum, put) => sum + put.bytes, 0);
    const { storedBytes: limit = Infinity } = this.limited.limits;
    const total = size.liveBytes + size.historyBytes + this.pendingBytes + bytes;
    if (total <= limit) return bytes;
    // Every put adds history, so a client must not be able to keep shrinking a value one byte at a
    // time.
    const factor = total <= 2 * Math.max(limit, size.liveBytes) ? 1 : SHRINK_FACTOR;
    if (puts.every((put) => this.shrinks(put, factor))) return bytes;
    throw new EtcdError('NoSpace');
  }

  private shrinks({ operation: { stores }, key }: Write, factor: number): boolean {
    if (key === UNNAMED || stores === undefined || stores.ignoreValue) return false;
    return !this.pending.has(key) && stores.value.length < factor * this.valueBytesOf(key);
  }

  private checkKeys(writes: readonly Write[], size: StoredSize): void {
    const { keys: limit } = this.limited.limits;
    if (limit === undefined) return;
    const added = new Set<string>();
    const deleted = new Set<string>();
    for (const write of writes) {
      const { key, operation } = write;
      if (isPut(write)) {
        if (!this.exists(key)) added.add(key);
      } else if (operation.isNested !== true && !this.pending.has(key) && this.exists(key))
        deleted.add(key);
    }
    if (added.size === 0) return;
    const unnamed = this.pendingOf(UNNAMED).filter(isPut).length;
    let free = Math.max(limit - size.keys, 0) + deleted.size - added.size - unnamed;
    if (free >= this.pending.size) return;
    // A pending put of an existing key also adds a key if that key is deleted before the put is
    // applied.
    for (const key of this.pending.keys()) {
      if (key === UNNAMED || added.has(key)) continue;
      if (this.pendingOf(key).some(isPut) && !this.exists(key)) free--;
    }
    if (free < 0) throw this.limited.exceededError('keys', 'delete some first');
  }

  private hold(writes: readonly Write[], bytes: number): () => void {
    this.pendingBytes += bytes;
    for (const write of writes)
      this.pending.set(write.key, (this.pending.get(write.key) ?? new Set<Write>()).add(write));
    return () => {
      this.pendingBytes -= bytes;
      for (const write of writes) {
        const others = this.pending.get(write.key);
        others?.delete(write);
        if (others?.size === 0) this.pending.delete(write.key);
      }
    };
  }

  private pendingOf(key: string): Write[] {
    return [...(this.pending.get(key) ?? [])];
  }

  /**
   * False for a key with a pending deletion, because that transaction's put has already claimed its
   * slot.
   */
  private exists(key: string): boolean {
    if (key === UNNAMED || this.store.sizeOf(key, `${key}\0`).keys === 0) return false;
    for (const write of this.pending.get(key) ?? []) if (!isPut(write)) return false;
    return true;
  }

  private valueBytesOf(key: string): number {
    return this.store.range(bytesFromLatin1(key), undefined).kvs[0]?.value.length ?? 0;
  }
}

const isPut = ({ operation }: Write): boolean => operation.action === 'put';
