// Sends spans to the collector in batches. While it is unavailable, spans are buffered up to a
// limit and then dropped and counted. Requests never wait for the collector.
import { messageOf } from '../../../foundation/base/index.ts';
import type { Clock, Logger, Timer } from '../../../foundation/base/index.ts';
import type { Collector } from './collector.ts';
import type { Span } from './span.ts';

/** The defaults of OpenTelemetry's Go SDK, which etcd uses. */
const MAX_WAITING = 2048;
const INTERVAL_MS = 5_000;
/** A batch is encoded without yielding, in about a millisecond. */
const BATCH_SPANS = 128;
/** Time allowed for sending the remaining spans at shutdown. */
const CLOSE_MS = 500;

export interface SpanQueueDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly collector: Pick<Collector, 'address' | 'send' | 'close'>;
}

export class SpanQueue {
  /** Number of spans that never reached the collector. */
  dropped = 0;
  private readonly deps: SpanQueueDeps;
  private readonly waiting: Span[] = [];
  private timer: Timer | undefined = undefined;
  private sending: Promise<void> | undefined = undefined;
  /** Whether the last export failed. */
  private isFailing = false;
  private isClosing = false;

  constructor(deps: SpanQueueDeps) {
    this.deps = deps;
  }

  add(span: Span): void {
    if (this.waiting.length >= MAX_WAITING) {
      this.dropped++;
      return;
    }
    this.waiting.push(span);
    if (this.waiting.length >= BATCH_SPANS && !this.isFailing) this.send();
    else this.sendLater();
  }

  /** Sends the remaining spans, waiting at most CLOSE_MS. */
  async close(): Promise<void> {
    const { clock, collector, logger } = this.deps;
    this.isClosing = true;
    this.send();
    await new Promise<void>((resolve) => {
      const timer = clock.after(CLOSE_MS, resolve);
      void this.sending?.then(() => {
        timer.cancel();
        resolve();
      });
    });
    this.timer?.cancel();
    collector.close();
    this.dropped += this.waiting.length;
    if (this.dropped > 0) logger.info('some traces were not sent', { spans: this.dropped });
  }

  private sendLater(): void {
    this.timer ??= this.deps.clock.after(INTERVAL_MS, () => this.send());
  }

  private send(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.sending ??= this.sendBatches().then(() => {
      this.sending = undefined;
      if (this.waiting.length > 0 && !this.isClosing) this.sendLater();
    });
  }

  private async sendBatches(): Promise<void> {
    do {
      const batch = this.waiting.slice(0, BATCH_SPANS);
      if (batch.length === 0 || !(await this.deliver(batch))) return;
      this.waiting.splice(0, batch.length);
    } while (this.isClosing || this.waiting.length >= BATCH_SPANS);
  }

  /** Returns false if the batch should be retried. */
  private async deliver(batch: readonly Span[]): Promise<boolean> {
    const { collector, logger } = this.deps;
    try {
      const rejection = await collector.send(batch);
      if (rejection !== undefined) {
        this.dropped += rejection.spans;
        this.failed(rejection.reason);
      } else if (this.isFailing) {
        this.isFailing = false;
        logger.info('the trace collector is accepting spans again', {
          'dropped-spans': this.dropped,
        });
      }
      return true;
    } catch (error) {
      this.failed(messageOf(error));
      return false;
    }
  }

  /** Logs only the first failure until exports recover. */
  private failed(error: string): void {
    if (this.isFailing) return;
    this.isFailing = true;
    this.deps.logger.warn('failed to send spans to the trace collector; retrying', {
      address: this.deps.collector.address,
      error,
    });
  }
}
