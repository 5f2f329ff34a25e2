// etcd's key range convention: a single key, all keys from a key on, or [key, rangeEnd).
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import { NO_BOUND } from './key-index.ts';

export interface KeyInterval {
  readonly from: string;
  /** Exclusive. NO_BOUND means unbounded, and undefined means only the key `from`. */
  readonly to: string | undefined;
}

/**
 * An empty `rangeEnd` selects a single key, and a single zero byte means unbounded
 * (etcdserverpb.RangeRequest).
 */
export function keyRange(key: Uint8Array, rangeEnd: Uint8Array | undefined): KeyInterval {
  const from = latin1FromBytes(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return { from, to: undefined };
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { from, to: NO_BOUND };
  return { from, to: latin1FromBytes(rangeEnd) };
}
