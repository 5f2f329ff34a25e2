// The log lines and metrics of a snapshot transfer, whether it is direct or relayed. etcd's test
// suites wait for these lines.
import { formatId, messageOf, type Clock, type Logger } from '../../foundation/base/index.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import type { OutgoingSnapshot, PeerMetrics } from './options.ts';

export interface SnapshotObserver {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: PeerMetrics;
}

/** Resolves to whether `send` succeeded. */
export async function observeSend(
  { clock, logger, metrics }: SnapshotObserver,
  { message, sizeBytes }: OutgoingSnapshot,
  send: () => Promise<void>,
): Promise<boolean> {
  const fields = { ...fieldsOf(message), bytes: sizeBytes };
  const startMs = clock.monotonicMs();
  logger.info('started sending a snapshot', fields);
  metrics.snapshotSend?.(message.to, 'started', 0);
  const error = await send().then(() => undefined, messageOf);
  const seconds = (clock.monotonicMs() - startMs) / 1000;
  metrics.snapshotSend?.(message.to, error === undefined ? 'success' : 'failure', seconds);
  if (error === undefined)
    logger.info('sent database snapshot', { ...fields, took: `${seconds}s` });
  else logger.warn('failed to send a snapshot', { ...fields, error });
  return error === undefined;
}

/** @param save resolves to the number of bytes received */
export async function observeReceive(
  { clock, logger, metrics }: SnapshotObserver,
  message: Message,
  save: () => Promise<number>,
): Promise<void> {
  const startMs = clock.monotonicMs();
  logger.info('started receiving a snapshot', fieldsOf(message));
  metrics.snapshotReceive?.(message.from, 'started', 0);
  let bytes: number | undefined;
  try {
    bytes = await save();
    logger.info('finished receiving a snapshot', { ...fieldsOf(message), bytes });
  } finally {
    const seconds = (clock.monotonicMs() - startMs) / 1000;
    metrics.snapshotReceive?.(message.from, bytes === undefined ? 'failure' : 'success', seconds);
  }
}

const fieldsOf = ({ from, to, snapshot }: Message) => ({
  from: formatId(from),
  to: formatId(to),
  'snapshot-index': snapshot?.metadata?.index,
});
