// Decides which calls are sampled, and starts their spans.
import type { CallContext, Clock, Random } from '../../../foundation/base/index.ts';
import { Span, type Attributes, type SpanSource } from './span.ts';
import { SAMPLED, parentOf } from './trace-context.ts';

const MILLION = 1_000_000;

export interface TracerOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The sampling rate for calls that carry no trace context. */
  readonly samplesPerMillion: number;
  /** Receives each finished span. */
  readonly ended: (span: Span) => void;
}

export class Tracer implements SpanSource {
  readonly ended: (span: Span) => void;
  private readonly clock: Clock;
  private readonly random: Random;
  /** A call is sampled if a random uint32 is below this. */
  private readonly bound: number;
  /**
   * Offset from the monotonic clock to the wall clock, which by itself has only millisecond
   * precision.
   */
  private offsetMs = 0;

  constructor({ clock, random, samplesPerMillion, ended }: TracerOptions) {
    this.clock = clock;
    this.random = random;
    this.bound = (samplesPerMillion / MILLION) * 2 ** 32;
    this.ended = ended;
  }

  /**
   * Starts a span for `call`, or returns undefined if it is not sampled. A client that sends trace
   * context makes that decision.
   */
  begin(call: CallContext): Span | undefined {
    const parent = parentOf(call);
    const isWanted =
      parent === undefined
        ? this.random.uint32() < this.bound
        : (parent.flags & SAMPLED) === SAMPLED;
    if (!isWanted) return undefined;
    return new Span(this, {
      scope: 'rpc',
      name: call.path.slice(1),
      context: {
        traceId: parent?.traceId ?? this.random.bytes(16),
        spanId: this.newSpanId(),
        flags: parent?.flags ?? SAMPLED,
        state: parent?.state ?? '',
      },
      parentId: parent?.spanId,
      attributes: attributesOf(call),
    });
  }

  newSpanId(): Uint8Array {
    return this.random.bytes(8);
  }

  nowMs(): number {
    const monotonicMs = this.clock.monotonicMs();
    const offsetMs = this.clock.wallMs() - monotonicMs;
    // Truncating the wall clock makes the offset appear up to 1 ms too small. A larger change means
    // that the clock was adjusted.
    if (offsetMs > this.offsetMs || offsetMs < this.offsetMs - 1) this.offsetMs = offsetMs;
    return monotonicMs + this.offsetMs;
  }
}

/** Follows OpenTelemetry's semantic conventions for RPC, version 1.40. */
function attributesOf({ path, localAddress }: CallContext): Attributes {
  const attributes = { 'rpc.method': path.slice(1), 'rpc.system.name': 'grpc' };
  if (localAddress === undefined) return attributes;
  const colon = localAddress.lastIndexOf(':');
  return {
    ...attributes,
    'server.address': localAddress.slice(0, colon).replace(/^\[|\]$/g, ''),
    'server.port': Number(localAddress.slice(colon + 1)),
  };
}
