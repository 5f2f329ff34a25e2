// Lets a replay stop directly before the next revision. Only applying a request shows whether it
// writes: it may be denied, take a transaction's other branch, or delete nothing. So it is applied
// to views that interrupt it before its first write.
import type { ApplierDeps, Store, WriteView } from '../apply/index.ts';

/** Thrown by `Applier.apply` before anything has changed. */
export class NextRevision extends Error {}

export function withoutKeyWrites(deps: ApplierDeps): ApplierDeps {
  const { leases } = deps;
  const revoke: typeof leases.revoke = (id) => {
    if ((leases.lookup(id)?.keyCount ?? 0) > 0) throw new NextRevision();
    leases.revoke(id);
  };
  return { ...deps, store: unwritable(deps.store), leases: { ...leases, revoke } };
}

function unwritable(store: Store): Store {
  const interruptIfAny = (key: Uint8Array, rangeEnd: Uint8Array | undefined): void => {
    if (store.range(key, rangeEnd, { limit: 1 }).kvs.length > 0) throw new NextRevision();
  };
  const view: Store & WriteView = {
    get visibleRevision() {
      return store.revision;
    },
    get revision() {
      return store.revision;
    },
    get firstRevision() {
      return store.firstRevision;
    },
    get compactionEnd() {
      return store.compactionEnd;
    },
    range: (key, rangeEnd, options) => store.range(key, rangeEnd, options),
    openRange: (key, rangeEnd, options) => store.openRange(key, rangeEnd, options),
    nextPiece: (key, rangeEnd) => store.nextPiece(key, rangeEnd),
    roughCount: (key, rangeEnd) => store.roughCount(key, rangeEnd),
    keyBytesIn: (key, rangeEnd) => store.keyBytesIn(key, rangeEnd),
    sizeOf: (from, to) => store.sizeOf(from, to),
    compact: (revision) => store.compact(revision),
    beginWrite: () => view,
    readCurrent(key, rangeEnd) {
      interruptIfAny(key, rangeEnd);
      return 0;
    },
    put() {
      throw new NextRevision();
    },
    deleteRange(key, rangeEnd) {
      interruptIfAny(key, rangeEnd);
      return { deleted: 0, revision: store.revision };
    },
    pause() {},
    end() {},
  };
  return view;
}
