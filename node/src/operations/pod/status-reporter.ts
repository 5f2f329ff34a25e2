// Reports what a pod is waiting for. Logs the reason when it changes and every ten seconds, and
// records an Event when an operator needs to know.
import type { Clock, Logger } from '../../foundation/base/index.ts';
import {
  EventRecorder,
  type EventReason,
  type KubernetesApi,
  type ObjectReference,
} from '../kubernetes/index.ts';
import type { Pods } from './pods.ts';

const LOG_INTERVAL_MS = 10_000;
const EVENT_INTERVAL_MS = 60_000;

export class StatusReporter {
  private readonly api: KubernetesApi;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private object: ObjectReference;
  private events: EventRecorder | undefined;
  private readonly logged = new Throttle();
  private readonly recorded = new Throttle();

  constructor(api: KubernetesApi, pods: Pods, clock: Clock, logger: Logger) {
    this.api = api;
    this.clock = clock;
    this.logger = logger;
    const { namespace, statefulSet: name } = pods;
    this.object = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name };
  }

  /** Sets the object that Events refer to: the StatefulSet, with its UID once that is known. */
  setSubject(object: ObjectReference | undefined): void {
    if (object === undefined || object.uid === this.object.uid) return;
    this.object = object;
    this.events = undefined;
  }

  /** Startup is waiting and will continue automatically. */
  waiting(code: string, reason: string): void {
    if (this.logged.isDue(reason, this.clock, LOG_INTERVAL_MS))
      this.logger.info('waiting to start', { code, reason });
  }

  /** Startup is blocked until an operator intervenes. */
  blocked(code: EventReason, reason: string): void {
    if (this.logged.isDue(reason, this.clock, LOG_INTERVAL_MS))
      this.logger.error('refusing to start', { code, reason });
    void this.recordEvent(code, reason);
  }

  /** Reports a problem that occurs after startup. */
  async warn(code: EventReason, reason: string): Promise<void> {
    this.logger.warn(reason, { code });
    await this.recordEvent(code, reason);
  }

  /** Reports an automatic action. */
  async info(code: EventReason, reason: string): Promise<void> {
    this.logger.info(reason, { code });
    await this.recordEvent(code, reason);
  }

  /** For a message that is already logged. */
  async recordEvent(code: EventReason, reason: string): Promise<void> {
    if (!this.recorded.isDue(reason, this.clock, EVENT_INTERVAL_MS)) return;
    this.events ??= new EventRecorder(this.api, this.object, 'binnacle', (error) =>
      this.logger.warn('failed to record Event', { error: String(error) }),
    );
    await this.events.record({ reason: code, message: reason });
  }
}

/** Suppresses repeats of the last message. */
class Throttle {
  private text = '';
  private atMs = 0;

  /**
   * Returns true, and remembers the text, if it differs from the last one or the interval has
   * passed.
   */
  isDue(text: string, clock: Clock, intervalMs: number): boolean {
    const nowMs = clock.monotonicMs();
    if (text === this.text && nowMs - this.atMs < intervalMs) return false;
    this.text = text;
    this.atMs = nowMs;
    return true;
  }
}
