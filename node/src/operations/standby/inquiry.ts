// On Kubernetes, members hold no credentials for their cluster's own destination. They ask the
// archiver to read its announcements, through the cluster state ConfigMap.
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf, pause, type PromotionMark } from '../../foundation/base/index.ts';
import { Promotions } from '../backup/archive/promotions.ts';
import type { Destination } from '../backup/destinations/destination.ts';
import { isStandby, type RecordStore } from '../kubernetes/index.ts';
import type { Site } from './site.ts';

const ASK_POLL_MS = 250;
const ASK_TIMEOUT_MS = 10_000;
const STANDBY_POLL_MS = 1_000;
const PRIMARY_POLL_MS = 10_000;
const NO_INQUIRY = { asked: 0, answered: 0, promotions: [], error: '' };

/** @throws Error if the archiver does not respond, or cannot read the destination */
export async function inquire(
  site: Pick<Site, 'world' | 'read' | 'update'>,
): Promise<readonly PromotionMark[]> {
  const { clock } = site.world;
  const written = await site.update((state) => {
    const { inquiry = NO_INQUIRY } = state;
    if (state.role !== 'standby') return undefined;
    return { ...state, inquiry: { ...inquiry, asked: inquiry.asked + 1 } };
  });
  const asked = written?.inquiry?.asked ?? Infinity;
  const deadlineMs = clock.monotonicMs() + ASK_TIMEOUT_MS;
  while (clock.monotonicMs() < deadlineMs) {
    await pause(clock, ASK_POLL_MS);
    const { answered, promotions, error } = (await site.read()).inquiry ?? NO_INQUIRY;
    if (answered < asked) continue;
    if (error !== '') throw new Error(error);
    return promotions;
  }
  throw new Error('the archiver, which reads it, does not respond');
}

/** The archiver's part. It never rejects, because archiving must not depend on the API server. */
export async function answerInquiries(
  records: Pick<RecordStore, 'read' | 'update'>,
  destination: Destination,
  stopped: AbortSignal,
): Promise<void> {
  const announced = new Promotions();
  const answer = async (asked: number): Promise<void> => {
    const found = await announced.list(destination).then(
      (promotions) => ({ promotions, error: '' }),
      (error: unknown) => ({ promotions: [], error: messageOf(error) }),
    );
    await records.update(({ standby, ...record }) => {
      if (standby?.inquiry === undefined) return undefined;
      const inquiry = { ...standby.inquiry, ...found, answered: asked };
      return { ...record, standby: { ...standby, inquiry } };
    });
  };
  while (!stopped.aborted) {
    const record = await records.read().catch(() => undefined);
    const { asked, answered } = record?.standby?.inquiry ?? NO_INQUIRY;
    if (answered < asked) await answer(asked).catch(() => {});
    const isPrimary = record !== undefined && !isStandby(record);
    const pollMs = isPrimary ? PRIMARY_POLL_MS : STANDBY_POLL_MS;
    await sleep(pollMs, undefined, { signal: stopped }).catch(() => {});
  }
}
