// Charges one request to the rates and quotas that apply to it, and settles them when it ends.
import type { CallObserver } from '../../api/index.ts';
import type { Codec } from '../../../foundation/wire/index.ts';
import type { TxnResponse } from '../../../foundation/wire/gen/rpc.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { isWithin, rangeOf } from '../requests/key-range.ts';
import type { LimitedSubject } from './limited-subject.ts';
import type { QuotaStore } from './quota.ts';

/** A subject with a byte rate, and the most that it is charged for one response. */
interface Payer {
  readonly limited: LimitedSubject;
  readonly maxBytes: number;
}

export class Admission implements CallObserver {
  private readonly payers: readonly Payer[];
  private readonly codec: Codec<unknown>;
  private readonly releases: (() => void)[] = [];

  constructor(payers: readonly Payer[], codec: Codec<unknown>) {
    this.payers = payers;
    this.codec = codec;
  }

  onEnd(release: () => void): void {
    this.releases.push(release);
  }

  responded(response: unknown): void {
    if (this.payers.length === 0) return;
    const bytes = this.codec.sizeOf(response);
    for (const { limited, maxBytes } of this.payers) limited.countBytes(Math.min(bytes, maxBytes));
  }

  completed(response: unknown): void {
    this.release();
    if (response !== undefined) this.responded(response);
  }

  failed(): void {
    this.release();
  }

  release(): void {
    for (const release of this.releases.splice(0)) release();
  }
}

/** @throws StatusError ResourceExhausted, EtcdError NoSpace; nothing is charged in these cases */
export function charge(
  request: ClientRequest,
  subjects: readonly LimitedSubject[],
  store: QuotaStore,
  nowMs: number,
): Admission {
  for (const limited of subjects) limited.checkRates(nowMs);
  const codecs = request.method.registration.method;
  const payers = subjects
    .filter(({ countsBytes }) => countsBytes)
    .map((limited) => ({ limited, maxBytes: maxResponseBytes(request, limited, store) }));
  const admission = new Admission(payers, codecs.response);
  reserveQuotas(request, subjects, admission);
  for (const limited of subjects) limited.countRequest();
  const requestBytes = payers.length === 0 ? 0 : codecs.request.sizeOf(request.message);
  for (const { limited } of payers) limited.countBytes(requestBytes);
  return admission;
}

function reserveQuotas(
  request: ClientRequest,
  subjects: readonly LimitedSubject[],
  admission: Admission,
): void {
  if (request.method.isReading) return;
  try {
    for (const { quota } of subjects) {
      const release = quota?.reserve(request.operations);
      if (release !== undefined) admission.onEnd(release);
    }
  } catch (error) {
    admission.release();
    throw error;
  }
  // A lock or a campaign can keep waiting long after its put has been applied.
  request.onApplied(({ response }) => {
    if ((response as Partial<TxnResponse> | undefined)?.succeeded === true) admission.release();
  });
}

/** A prefix that a wider range merely overlaps is not charged for keys outside it. */
function maxResponseBytes(
  { operations }: ClientRequest,
  { prefix }: LimitedSubject,
  store: QuotaStore,
): number {
  if (prefix === undefined || operations.some((one) => isWithin(rangeOf(one), prefix)))
    return Infinity;
  const { liveBytes, historyBytes } = store.sizeOf(prefix.first, prefix.after);
  return (liveBytes + historyBytes) * operations.length;
}
