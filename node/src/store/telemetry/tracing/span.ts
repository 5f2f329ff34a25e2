// A span: one timed operation in a trace.
import type { SpanContext } from './trace-context.ts';

export type Attributes = Readonly<Record<string, string | number | bigint | boolean>>;

/**
 * The instrumentation scope of a span: the RPC server or etcd itself. Spans are grouped by scope
 * when exported.
 */
export type Scope = 'rpc' | 'etcd';

export interface SpanEvent {
  readonly name: string;
  readonly atMs: number;
  readonly attributes: Attributes;
}

/** Provides time and IDs to spans, and receives them when they end. */
export interface SpanSource {
  /** Fractional milliseconds since the Unix epoch. */
  nowMs(): number;
  newSpanId(): Uint8Array;
  /** Called once for each span that ends. */
  ended(span: Span): void;
}

export interface SpanStart {
  readonly scope: Scope;
  readonly name: string;
  readonly context: SpanContext;
  readonly parentId: Uint8Array | undefined;
  readonly attributes: Attributes;
}

export class Span {
  readonly scope: Scope;
  readonly name: string;
  readonly context: SpanContext;
  /** Undefined for a root span. */
  readonly parentId: Uint8Array | undefined;
  readonly startMs: number;
  endMs: number | undefined = undefined;
  attributes: Attributes;
  readonly events: SpanEvent[] = [];
  /** The error message, set only for server errors. */
  error: string | undefined = undefined;
  private readonly source: SpanSource;

  constructor(source: SpanSource, start: SpanStart) {
    this.source = source;
    this.scope = start.scope;
    this.name = start.name;
    this.context = start.context;
    this.parentId = start.parentId;
    this.attributes = start.attributes;
    this.startMs = source.nowMs();
  }

  /** Starts a child span. */
  child(name: string, attributes: Attributes): Span {
    const { source, context } = this;
    return new Span(source, {
      scope: 'etcd',
      name,
      attributes,
      parentId: context.spanId,
      context: { ...context, spanId: source.newSpanId() },
    });
  }

  get ageMs(): number {
    return this.source.nowMs() - this.startMs;
  }

  addEvent(name: string, attributes: Attributes = {}): void {
    this.events.push({ name, atMs: this.source.nowMs(), attributes });
  }

  /** Only the first call has an effect. A span that never ends is never exported. */
  end(): void {
    if (this.endMs !== undefined) return;
    this.endMs = this.source.nowMs();
    this.source.ended(this);
  }
}
