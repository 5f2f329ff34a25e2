// Reads the selected keys of two stores side by side, in order, and a few megabytes at a time.
import { bytesFromLatin1, keyAfter, latin1FromBytes } from '../../../foundation/base/index.ts';
import type { RangeOptions } from '../../../foundation/client/index.ts';
import type { Replay } from '../../../store/member-data/index.ts';
import type { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { rangesOf, type FirstKey, type KeySelection, type SelectedRange } from './selection.ts';

const PAGE_BYTES = 4 * 1024 * 1024;
const FIRST_PAGE_KEYS = 16;
const MAX_PAGE_KEYS = 500;
const READ_TIMEOUT_MS = 60_000;

export interface KeyReader {
  readonly firstKey: FirstKey;
  read(range: SelectedRange): AsyncIterator<KeyValue, void> | Iterator<KeyValue, void>;
}

/** At least one side has the key. */
export interface KeyPair {
  /** latin1 */
  readonly key: string;
  readonly before: KeyValue | undefined;
  readonly after: KeyValue | undefined;
}

export async function* pairsOf(
  earlier: KeyReader,
  later: KeyReader,
  selection: KeySelection,
): AsyncGenerator<KeyPair> {
  for (const range of await rangesOf(selection, [earlier.firstKey, later.firstKey])) {
    const [left, right] = [earlier.read(range), later.read(range)];
    const next = async (side: typeof left) => {
      const { value: kv } = await side.next();
      return kv ? { kv, key: latin1FromBytes(kv.key) } : undefined;
    };
    for (let a = await next(left), b = await next(right); a || b;) {
      const key = a && (!b || a.key < b.key) ? a.key : b!.key;
      const before = a?.key === key ? a.kv : undefined;
      const after = b?.key === key ? b.kv : undefined;
      yield { key, before, after };
      if (before) a = await next(left);
      if (after) b = await next(right);
    }
  }
}

export function storeReader({ store }: Pick<Replay, 'store'>): KeyReader {
  return {
    firstKey({ from, to }) {
      const options = { limit: 1, keysOnly: true };
      const [first] = store.range(bytesFromLatin1(from), bytesFromLatin1(to), options).kvs;
      return Promise.resolve(first && latin1FromBytes(first.key));
    },
    *read({ from, to }) {
      const end = bytesFromLatin1(to);
      for (let key: Uint8Array | undefined = bytesFromLatin1(from); key !== undefined;) {
        const next = store.nextPiece(key, end);
        yield* store.range(key, next ?? end).kvs;
        key = next;
      }
    },
  };
}

interface RangeSource {
  range(
    key: Uint8Array,
    options: RangeOptions & { readonly rangeEnd: Uint8Array },
  ): Promise<{
    readonly kvs: readonly KeyValue[];
    readonly revision: number;
    readonly more: boolean;
  }>;
}

/** Reads all ranges at the revision of its first page. */
export function clusterReader(client: RangeSource): KeyReader {
  let revision = 0;
  return {
    async firstKey({ from, to }) {
      const options = { rangeEnd: bytesFromLatin1(to), limit: 1, keysOnly: true };
      const [first] = (await client.range(bytesFromLatin1(from), options)).kvs;
      return first && latin1FromBytes(first.key);
    },
    async *read({ from, to }) {
      const options = { rangeEnd: bytesFromLatin1(to), timeoutMs: READ_TIMEOUT_MS };
      for (let key = bytesFromLatin1(from), limit = FIRST_PAGE_KEYS; ;) {
        const page = await client.range(key, { ...options, revision, limit });
        revision ||= page.revision;
        yield* page.kvs;
        if (!page.more) return;
        key = keyAfter(page.kvs.at(-1)!.key);
        const largestBytes = Math.max(...page.kvs.map((kv) => kv.key.length + kv.value.length));
        limit = Math.min(Math.ceil(PAGE_BYTES / largestBytes), 2 * limit, MAX_PAGE_KEYS);
      }
    },
  };
}
