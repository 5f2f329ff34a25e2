// Records Kubernetes Events. A repeated Event increments the count of the existing one.
import { createHash } from 'node:crypto';
import type { KubernetesApi } from './api.ts';
import { isKubernetesError } from './errors.ts';
import { EVENT_REASONS, type EventReason } from './event-reasons.ts';
import { EVENTS } from './resources.ts';
import type { ObjectReference } from './types.ts';

export interface EventText {
  /** Determines the Event's type. */
  readonly reason: EventReason;
  /** Truncated to the API's limit of 1024 characters. */
  readonly message: string;
}

const MAX_MESSAGE_LENGTH = 1024;

/** Records Events about one object. It never throws, because Events are best-effort. */
export class EventRecorder {
  private readonly api: KubernetesApi;
  private readonly about: ObjectReference;
  private readonly component: string;
  private readonly onError: (error: unknown) => void;
  private readonly counts = new Map<string, number>();

  /**
   * `component` is the Event source, such as `binnacle-backup`. Requires create and patch on core
   * Events.
   */
  constructor(
    api: KubernetesApi,
    about: ObjectReference,
    component: string,
    onError: (error: unknown) => void = () => {},
  ) {
    this.api = api;
    this.about = about;
    this.component = component;
    this.onError = onError;
  }

  async record(text: EventText): Promise<void> {
    try {
      await this.write(text);
    } catch (error) {
      this.onError(error);
    }
  }

  private async write({ reason, message }: EventText): Promise<void> {
    const { namespace, name: about } = this.about;
    const identity = `${this.about.kind}/${about}/${this.about.uid ?? ''}/${reason}/${message}`;
    const hash = createHash('sha256').update(identity).digest('hex').slice(0, 16);
    const name = `${about}.${hash}`;
    const count = (this.counts.get(name) ?? 0) + 1;
    this.counts.set(name, count);
    const now = new Date().toISOString().replace(/\.\d+Z$/, 'Z');
    try {
      await this.api.create(EVENTS, {
        metadata: { namespace, name },
        involvedObject: this.about,
        type: EVENT_REASONS[reason].type,
        reason,
        message: message.slice(0, MAX_MESSAGE_LENGTH),
        count,
        firstTimestamp: now,
        lastTimestamp: now,
        source: { component: this.component },
        reportingComponent: this.component,
        reportingInstance: about,
      });
    } catch (error) {
      if (!isKubernetesError(error, 'AlreadyExists')) throw error;
      await this.api.patch(EVENTS, { namespace, name }, 'merge', { lastTimestamp: now, count });
    }
  }
}
