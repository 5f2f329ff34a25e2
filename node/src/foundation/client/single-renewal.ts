// Renews one lease on a stream of its own, instead of the stream that a client's leases share.
import { EtcdError, isEtcdError } from '../base/errors.ts';
import { checkOptions } from './arguments.ts';
import { KeepAliver, type KeptLease } from './keep-alive.ts';
import type { CallOptions } from './options.ts';
import type { Responder } from './planned-move.ts';
import { pause, unlessAborted } from './retry.ts';
import type { Transport } from './transport.ts';

const ATTEMPTS_PER_TTL = 10;
const MAX_PAUSE_MS = 5_000;

/** A lease that the server has just confirmed. */
export interface Confirmed {
  readonly id: bigint;
  readonly ttl: number;
  /** The earliest time at which it expires without renewal, on the performance.now() clock. */
  readonly endsMs: number;
  /** 0n if it is unknown. */
  readonly clusterId: bigint;
}

/** There is no unary renewal call, so this opens a stream until the first response. */
export async function renewOnce(
  transport: Transport,
  id: bigint,
  options: CallOptions,
): Promise<Confirmed & Responder> {
  checkOptions(options, []);
  const keeper = new KeepAliver(transport);
  const { signal } = options;
  signal?.throwIfAborted();
  const nowMs = performance.now();
  const timeoutMs = options.timeoutMs ?? transport.timeoutMs;
  try {
    const renewed = new Promise<Confirmed & Responder>((resolve, reject) => {
      const kept: KeptLease = {
        id,
        ttl: Math.ceil(timeoutMs / 1000),
        nextSendMs: nowMs,
        deadlineMs: nowMs + timeoutMs,
        askedMs: undefined,
        onRenewed: (by) => resolve({ id, ttl: kept.ttl, endsMs: kept.deadlineMs, ...by }),
        onLost: (reason) => {
          if (reason === 'gone') reject(new EtcdError('LeaseNotFound'));
          else if (reason === 'late') reject(new EtcdError('DeadlineExceeded'));
          else reject(reason);
        },
      };
      keeper.add(kept);
    });
    return await unlessAborted(renewed, signal);
  } finally {
    keeper.close();
  }
}

/**
 * The server denies a renewal if the user may not write one of the lease's keys. That ends the
 * shared stream, with an error that names no lease. Each lease therefore stays off that stream
 * until a renewal of its own succeeds. Meanwhile `keeper` only enforces its deadline.
 */
export async function renewSeparately(
  transport: Transport,
  keeper: KeepAliver,
  kept: KeptLease,
  ended: AbortSignal,
): Promise<void> {
  const isRunning = kept.nextSendMs === Infinity;
  kept.nextSendMs = Infinity;
  kept.askedMs = undefined;
  keeper.add(kept);
  while (!isRunning && !ended.aborted && keeper.has(kept.id)) {
    const options = { timeoutMs: (kept.ttl * 1000) / 3, signal: ended };
    const outcome = await renewOnce(transport, kept.id, options).catch((error: unknown) => ({
      error,
    }));
    if (ended.aborted || !keeper.has(kept.id)) return;
    if (!('error' in outcome)) {
      kept.ttl = outcome.ttl;
      kept.deadlineMs = outcome.endsMs;
      kept.nextSendMs = outcome.endsMs - (outcome.ttl * 1000 * 2) / 3;
      keeper.add(kept);
      return kept.onRenewed(outcome);
    }
    if (isEtcdError(outcome.error, 'LeaseNotFound')) {
      keeper.remove(kept.id);
      return kept.onLost('gone');
    }
    await pause(Math.min((kept.ttl * 1000) / ATTEMPTS_PER_TTL, MAX_PAUSE_MS), ended).catch(
      () => undefined,
    );
  }
}
