import { latin1FromBytes } from '../../../../foundation/base/bytes.ts';
import { decode } from '../../../../foundation/wire/codec.ts';
import { KeyValue, type Event } from '../../../../foundation/wire/gen/kv.ts';
import type { MvccStore } from '../store.ts';

/** The key's value before the event. */
export function previousOf(store: MvccStore, { kv }: Event): KeyValue | undefined {
  const bytes = store.encodedAt(latin1FromBytes(kv!.key), kv!.modRevision - 1);
  return bytes && decode(KeyValue, Uint8Array.from(bytes));
}
