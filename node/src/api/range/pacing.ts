// Builds responses only as fast as they are sent. A call waits before it reads, so it holds no
// memory meanwhile.
import { EtcdError, type CallContext, type HandlerResult } from '../../base/index.ts';
import { releaseUnsent } from '../../wire/encoded.ts';

/** Smaller responses are too cheap to count before they are sent. */
const COUNTED_BYTES = 16 * 1024;

export const mayBuild = (call: CallContext, hasWaited: boolean): boolean =>
  call.backpressure?.admits(Infinity, hasWaited) !== false;

export function countBuilt(call: CallContext, bytes: number): void {
  if (bytes > COUNTED_BYTES) call.backpressure?.built(bytes);
}

/**
 * `mayBuild` must follow, because other calls resume too.
 * @throws EtcdError Canceled
 */
export async function nextTurn(call: CallContext): Promise<void> {
  await call.backpressure?.wait(call);
  if (call.canceled) throw new EtcdError('Canceled');
}

/**
 * Runs `build` when there is memory for its result.
 * @param mayBeSmall builds it at once to find out, so that single keys and locks overtake lists
 */
export function paced<T>(
  call: CallContext,
  mayBeSmall: boolean,
  build: () => T,
  sizeOf: (response: T) => number,
): HandlerResult<T> {
  const isOpen = mayBuild(call, false);
  if (!isOpen && !mayBeSmall) return buildLater(call, build, sizeOf);
  const response = build();
  const bytes = sizeOf(response);
  if (isOpen || call.backpressure?.admits(bytes, false) === true) {
    countBuilt(call, bytes);
    return response;
  }
  releaseUnsent(response);
  return buildLater(call, build, sizeOf);
}

async function buildLater<T>(
  call: CallContext,
  build: () => T,
  sizeOf: (response: T) => number,
): Promise<T> {
  do await nextTurn(call);
  while (!mayBuild(call, true));
  const response = build();
  countBuilt(call, sizeOf(response));
  return response;
}
