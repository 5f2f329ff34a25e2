// Distributed tracing (--enable-distributed-tracing): exports the same spans as etcd to an
// OpenTelemetry collector. Loaded only if it is enabled.
import type { Registry } from 'prom-client';
import type { MemberApi, Registration } from '../../api/index.ts';
import type { Logger, World } from '../../../foundation/base/index.ts';
import type { TracingConfig } from '../../server-flags/index.ts';
import { registerCounter } from '../metrics/register.ts';
import { Collector } from './collector.ts';
import { withProposalSpans } from './proposal-spans.ts';
import { SpanQueue } from './span-queue.ts';
import { tracedMethod } from './traced-methods.ts';
import { Tracer } from './tracer.ts';

export interface TracingDeps {
  readonly config: TracingConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly registry: Registry;
}

export class Tracing {
  private readonly queue: SpanQueue;
  private readonly tracer: Tracer;

  constructor({ config, world, logger, registry }: TracingDeps) {
    const { clock, random } = world;
    const { address, serviceName, instanceId, samplesPerMillion } = config;
    const collector = new Collector(clock, address, {
      'service.name': serviceName,
      ...(instanceId !== '' && { 'service.instance.id': instanceId }),
    });
    const queue = new SpanQueue({ clock, logger, collector });
    this.queue = queue;
    const ended = queue.add.bind(queue);
    this.tracer = new Tracer({ clock, random, samplesPerMillion, ended });
    registerCounter(
      registry,
      'binnacle_tracing_dropped_spans_total',
      'Total number of spans that could not be delivered to the trace collector.',
      () => queue.dropped,
    );
    logger.info('exporting traces', {
      address,
      'service-name': serviceName,
      'service-instance-id': instanceId,
      'sampling-rate': samplesPerMillion,
    });
  }

  /** Wraps `member` for use by traced services. */
  member<Member extends MemberApi>(member: Member): Member {
    return withProposalSpans(member);
  }

  method(method: Registration): Registration {
    return tracedMethod(method, this.tracer);
  }

  /** Flushes the remaining spans. */
  close(): Promise<void> {
    return this.queue.close();
  }
}
