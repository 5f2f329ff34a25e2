// The writes that were acknowledged, and whether the store still has them.
import type { Client, KeyValue } from '../../node/src/foundation/client/index.ts';

export interface Write {
  readonly key: string;
  /** The revision in the response. */
  readonly revision: number;
}

/** The revisions in (from, to], which an in-place restore discarded on purpose. */
export interface RolledBack {
  readonly from: number;
  readonly to: number;
}

export const KEY_PREFIX = 'written/';

export class Ledger {
  readonly writes: Write[] = [];
  #rolledBack: RolledBack[] = [];
  /** Keys whose request got no response, so they may or may not exist. */
  readonly unknown = new Set<string>();

  add(write: Write): void {
    this.writes.push(write);
  }

  /** Writes in this range must no longer exist. It undoes any restore after `from`. */
  rollBack(range: RolledBack): void {
    this.#rolledBack = [...this.#rolledBack.filter(({ to }) => to <= range.from), range];
  }

  isRolledBack(revision: number): boolean {
    return this.#rolledBack.some(({ from, to }) => revision > from && revision <= to);
  }

  /**
   * What is wrong with the keys below `prefix`; nothing when every acknowledged write is there,
   * once.
   * @param untilReported for a writer in another process, whose report of a write can arrive after
   * the response that contains its key
   */
  async verify(
    client: Client,
    prefix: string,
    untilReported?: () => Promise<void>,
  ): Promise<string[]> {
    const found = new Map<string, KeyValue>();
    // A write that is acknowledged during the read may or may not be included.
    const acknowledged = this.writes.filter(({ key }) => key.startsWith(prefix));
    for await (const kv of client.getAll(prefix, { prefix: true, keysOnly: true })) {
      found.set(kv.keyText(), kv);
    }
    const wrong = acknowledged.flatMap((write) => this.#wrongWith(write, found.get(write.key)));
    await untilReported?.();
    const known = new Set(this.writes.map(({ key }) => key));
    for (const key of found.keys()) {
      if (!known.has(key) && !this.unknown.has(key)) wrong.push(`nobody wrote ${key}`);
    }
    return wrong;
  }

  #wrongWith({ key, revision }: Write, kv: KeyValue | undefined): string[] {
    if (this.isRolledBack(revision)) {
      return kv === undefined ? [] : [`${key} of revision ${revision} outlived the restore`];
    }
    if (kv === undefined) return [`LOST ${key}, acknowledged at revision ${revision}`];
    if (kv.modRevision === revision && kv.version === 1) return [];
    const is = `is version ${kv.version} of revision ${kv.modRevision}`;
    return [`${key} was written once, at ${revision}, and ${is}`];
  }
}
