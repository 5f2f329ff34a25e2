// Reads a range by having the store pass each key to the response builder. The caller decides
// whether to yield between steps.
import { arrangementOf, readEncoded, scanLimit } from '../../apply/index.ts';
import type { Steps } from '../../../foundation/base/index.ts';
import type { RangeRequest, ResponseHeader } from '../../../foundation/wire/gen/rpc.ts';
import type { EncodedMessage } from '../../../foundation/wire/index.ts';
import type { MemberApi } from '../member-api.ts';
import { RangeResponseBuilder, type ResponseMemory } from './response-builder.ts';

type Store = MemberApi['store'];

/** @throws EtcdError FutureRev; Compacted, which can also occur between steps */
export function* readRange(
  store: Store,
  request: RangeRequest,
  header: ResponseHeader,
  memory: ResponseMemory,
): Steps<EncodedMessage> {
  const response = new RangeResponseBuilder(header, memory);
  try {
    // Most requests are plain, and another generator would add to their allocations.
    if (!request.countOnly && arrangementOf(request) === 'none') {
      const cursor = store.openRange(request.key, request.rangeEnd, request);
      yield* cursor.read(response, memory.pool);
      return response.finish(request.limit > 0 && cursor.count > request.limit, cursor.count);
    }
    const { more, count } = yield* readEncoded(store, request, response, memory.pool);
    return response.finish(more, count);
  } catch (error) {
    response.release();
    throw error;
  }
}

/** The number of keys that must be visited individually to build the response. */
export function keysToRead(store: Store, request: RangeRequest): number {
  if (request.countOnly) return 0;
  if (request.rangeEnd.length === 0) return 1;
  const count = store.count(request.key, request.rangeEnd, request.revision);
  return scanLimit(request) > 0 ? Math.min(request.limit, count) : count;
}
