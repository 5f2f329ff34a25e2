// Checks liveness during an outage, with requests that change nothing and are never retried.
import { messageOf, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { NOT_CONNECTED } from '../../../node/src/foundation/base/resend.ts';
import { KVService, LeaseService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { SimClient } from '../clients/index.ts';
import type { Host } from '../cluster/host.ts';
import type { NemesisParts } from './nemesis.ts';

const CHECK = 'availability';
const INTERVAL_MS = 130;
/** A member without a quorum has noticed after the first, and then rejects within the second. */
const NOTICE_MS = 1_500;
const REJECTION_MS = 100;
const UNUSED = { key: utf8FromText('probe') };

export interface Expectation {
  /**
   * The members with a path to a healthy quorum. Every request to them succeeds within the bound.
   */
  readonly serving: readonly Host[];
  readonly boundMs: number;
  /** A running member without one, which must send clients elsewhere. */
  readonly rejecting?: Host;
}

export class Probes {
  private readonly parts: NemesisParts;
  private readonly title: string;
  private readonly expected: Expectation;
  private readonly client: SimClient;

  constructor(parts: NemesisParts, title: string, expected: Expectation) {
    this.parts = parts;
    this.title = title;
    this.expected = expected;
    // An unexpected error fails the probe that received it.
    this.client = new SimClient({ ...parts, name: 'probe', unexpected() {} });
  }

  async run(durationMs: number): Promise<void> {
    const { serving, rejecting, boundMs } = this.expected;
    const { scheduler } = this.parts;
    for (let atMs = 0; atMs < durationMs; atMs += INTERVAL_MS) {
      for (const { name } of serving) this.probe(name, boundMs, 'success', atMs);
      if (rejecting && atMs >= NOTICE_MS && atMs < NOTICE_MS + 3 * INTERVAL_MS)
        this.probe(rejecting.name, REJECTION_MS, NOT_CONNECTED, atMs);
      await scheduler.pause(INTERVAL_MS);
    }
  }

  private probe(host: string, timeoutMs: number, wanted: string, atMs: number): void {
    const { client } = this;
    const calls = {
      write: client.call(host, KVService.deleteRange, UNUSED, { timeoutMs }),
      read: client.call(host, KVService.range, UNUSED, { timeoutMs }),
      'lease request': client.call(host, LeaseService.leaseTimeToLive, { id: 1n }, { timeoutMs }),
    };
    for (const [kind, call] of Object.entries(calls)) {
      void call
        .then(() => 'success', messageOf)
        .then((outcome) => {
          if (outcome === wanted) return;
          const request = `a ${kind} on ${host}, ${atMs} ms after ${this.title}`;
          this.parts.violated(
            CHECK,
            `${request}: "${outcome}" instead of "${wanted}" within ${timeoutMs} ms`,
          );
        });
    }
  }
}
