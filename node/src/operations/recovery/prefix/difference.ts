// Compares selected keys at a restore point with the running cluster.
import {
  NO_LEASE,
  bytesFromLatin1,
  equalBytes,
  type LeaseId,
} from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import type { Replay } from '../../../store/member-data/index.ts';
import type { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { clusterReader, pairsOf, storeReader, type KeyPair } from './key-pairs.ts';
import { isEncrypted, metadataOf, ownersFirst, type ObjectMetadata } from './kubernetes-objects.ts';
import { kubernetesRoot, type KeySelection } from './selection.ts';

/** The state at the restore point. */
export type PastState = Pick<Replay, 'store' | 'leaseTable'>;

export interface KeyDifference {
  /** latin1 */
  readonly key: string;
  /** What has happened to the key since the restore point. */
  readonly change: 'deleted' | 'modified' | 'created';
  /** In the running cluster; 0 for a deleted key. */
  readonly modRevision: number;
  /** The key had a lease that no longer exists. */
  readonly hasExpiredLease: boolean;
  /** The metadata at the restore point, if the value is a Kubernetes object. */
  readonly metadata: ObjectMetadata | undefined;
  readonly isEncrypted: boolean;
}

export interface Difference {
  /** In the order in which they are to be written. */
  readonly keys: readonly KeyDifference[];
  readonly unchanged: number;
  /** Keys that differ, but belong to the lock or election of a session that still exists. */
  readonly liveLocks: number;
}

interface Sortable extends KeyDifference {
  readonly createRevision: number;
  /** The key's last change before the restore point. */
  readonly pastRevision: number;
}

/** Each key can need a query of its lease, and those run together. */
const BATCH = { keys: 128, bytes: 4 * 1024 * 1024 };

/**
 * Changes nothing.
 * @throws EtcdError, StatusError
 */
export async function differenceOf(
  past: PastState,
  client: Client,
  selection: KeySelection,
): Promise<Difference> {
  const comparison = new Comparison(client, kubernetesRoot(selection));
  let batch: KeyPair[] = [];
  let bytes = 0;
  for await (const pair of pairsOf(storeReader(past), clusterReader(client), selection)) {
    bytes += (pair.before?.value.length ?? 0) + (pair.after?.value.length ?? 0);
    if (batch.push(pair) < BATCH.keys && bytes < BATCH.bytes) continue;
    await comparison.add(batch);
    [batch, bytes] = [[], 0];
  }
  await comparison.add(batch);
  return {
    keys: writeOrder(comparison.found, kubernetesRoot(selection)),
    unchanged: comparison.unchanged,
    liveLocks: comparison.liveLocks,
  };
}

export function pastValue({ store }: PastState, key: string) {
  return store.range(bytesFromLatin1(key), undefined).kvs[0];
}

export async function leaseExists(client: Client, id: LeaseId): Promise<boolean> {
  return (await client.leases.timeToLive(id)).grantedTtl > 0;
}

/**
 * etcd's locks and elections name each key after its owner's lease. Deleting such a key would give a
 * lock a second holder, and bringing one back would block all waiters.
 */
const isLockKey = (key: string, lease: LeaseId): boolean =>
  lease !== NO_LEASE && key.endsWith(`/${lease.toString(16)}`);

class Comparison {
  readonly found: Sortable[] = [];
  unchanged = 0;
  liveLocks = 0;
  private readonly client: Client;
  private readonly kubernetesRoot: string;
  private readonly expired = new Map<LeaseId, boolean>([[NO_LEASE, false]]);

  constructor(client: Client, root: string) {
    this.client = client;
    this.kubernetesRoot = root;
  }

  async add(pairs: readonly KeyPair[]): Promise<void> {
    const leases = pairs.flatMap(({ before, after }) =>
      before === undefined || before.lease === after?.lease ? [] : [before.lease],
    );
    await Promise.all(
      [...new Set(leases).difference(this.expired)].map(async (id) =>
        this.expired.set(id, !(await leaseExists(this.client, id))),
      ),
    );
    for (const { key, before, after } of pairs) {
      if (before !== undefined) this.compare(key, before, after);
      else if (isLockKey(key, after!.lease)) this.liveLocks++;
      else this.addCreated(key, after!);
    }
  }

  private addCreated(key: string, { modRevision }: KeyValue): void {
    this.found.push({
      key,
      change: 'created',
      modRevision,
      hasExpiredLease: false,
      createRevision: Number.MAX_SAFE_INTEGER,
      pastRevision: 0,
      metadata: undefined,
      isEncrypted: false,
    });
  }

  private compare(key: string, then: KeyValue, now: KeyValue | undefined): void {
    const hasExpiredLease = then.lease !== now?.lease && this.expired.get(then.lease) === true;
    // The same value under a new lease was registered again by its owner.
    const isSameLease = then.lease === now?.lease || hasExpiredLease;
    if (now !== undefined && isSameLease && equalBytes(then.value, now.value)) {
      this.unchanged++;
      return;
    }
    if (isLockKey(key, then.lease) && !hasExpiredLease) {
      this.liveLocks++;
      return;
    }
    this.found.push({
      key,
      change: now === undefined ? 'deleted' : 'modified',
      modRevision: now?.modRevision ?? 0,
      hasExpiredLease,
      createRevision: then.createRevision,
      pastRevision: then.modRevision,
      isEncrypted: isEncrypted(then.value),
      metadata: key.startsWith(this.kubernetesRoot) ? metadataOf(then.value) : undefined,
    });
  }
}

/**
 * Namespaces, then the order of creation, which keeps the queues of locks. Encryption at rest hides
 * owner references. An encrypted Secret or ConfigMap may have been adopted, so it follows
 * everything that existed at its last change. Other kinds may be owners.
 */
function writeOrder(keys: Sortable[], root: string): KeyDifference[] {
  const isIn = ({ key }: Sortable, resource: string): boolean =>
    key.startsWith(`${root}${resource}/`);
  const rank = (one: Sortable): number =>
    one.change !== 'created' && isIn(one, 'namespaces') ? 0 : one.createRevision;
  const mayBeAdopted = (one: Sortable): boolean =>
    one.isEncrypted && (isIn(one, 'secrets') || isIn(one, 'configmaps'));
  const waiting = keys.filter(mayBeAdopted).sort((a, b) => a.pastRevision - b.pastRevision);
  const others = keys.filter((one) => !mayBeAdopted(one)).sort((a, b) => rank(a) - rank(b));
  const reversed: Sortable[] = [];
  for (const one of ownersFirst(others).reverse()) {
    while ((waiting.at(-1)?.pastRevision ?? -1) >= rank(one)) reversed.push(waiting.pop()!);
    reversed.push(one);
  }
  return [...waiting, ...reversed.reverse()];
}
