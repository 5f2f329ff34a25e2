// What clients and the operator were told. Each write names the one that it has read, so the writes
// form a tree, and one of them describes a whole state of the store. A loss is a fork of that tree.
import type { ClientOptions } from '../../node/src/foundation/client/index.ts';
import { must } from './invariants.ts';

export interface Write {
  readonly id: string;
  readonly parent: Write | undefined;
  /** Absent if its outcome is unknown. */
  acknowledged?: { readonly revision: number; readonly atMs: number };
}

export const EMPTY: Write = { id: '', parent: undefined };

/** The writes of a state, newest first. */
export function* ancestry(state: Write): Generator<Write> {
  for (let write: Write | undefined = state; write !== undefined; write = write.parent) yield write;
}

export const contains = (state: Write, write: Write): boolean =>
  ancestry(state).some((one) => one === write);

/** The store went back from one state, and continued from another. */
export interface Fork {
  readonly from: Write;
  readonly to: Write;
}

export interface Backup {
  readonly name: string;
  /** It has this write, and perhaps some that were made while it was taken. */
  readonly has: Write;
  readonly lacksAfterMs: number;
}

export const isStateOf = ({ has, lacksAfterMs }: Backup, state: Write): boolean =>
  contains(state, has) && (state.parent?.acknowledged?.atMs ?? 0) <= lacksAfterMs;

export interface Credential {
  readonly title: string;
  readonly login: Pick<ClientOptions, 'user' | 'password' | 'tls'>;
}

/** The data of a primary and its successors. A clone or a drill has its own. */
export class Store {
  /** The last acknowledged write. */
  latest = EMPTY;
  /** Nobody has said yet that these may happen. */
  readonly forks: Fork[] = [];
  readonly revoked: Credential[] = [];
  /** Users that the operator has created by hand. */
  readonly users: Credential[] = [];
  requiresLogin = false;
  #highestRevision = 0;

  acknowledge(write: Write, revision: number): void {
    write.acknowledged = { revision, atMs: Date.now() };
    const to = write.parent ?? EMPTY;
    if (!contains(to, this.latest)) this.forks.push({ from: this.latest, to });
    this.latest = write;
    const before = this.#highestRevision;
    this.#highestRevision = Math.max(before, revision);
    must(revision > before, 'revisions', `revision ${revision} was issued after ${before}`);
  }

  copy(): Store {
    const copy = new Store();
    copy.latest = this.latest;
    copy.revoked.push(...this.revoked);
    copy.requiresLogin = this.requiresLogin;
    return copy;
  }
}

export const describe = ({ id, acknowledged }: Write): string =>
  id === '' ? 'the empty store' : `write ${id} (revision ${acknowledged?.revision ?? 'unknown'})`;
