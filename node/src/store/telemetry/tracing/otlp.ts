// Converts spans to OTLP messages.
import {
  ExportTraceServiceRequest,
  Span as OtlpSpan,
  SpanKind,
  StatusCode,
  type KeyValue,
} from '../../../foundation/wire/gen/otlp-trace.ts';
import { EMPTY_BYTES } from '../../../foundation/base/index.ts';
import type { Attributes, Scope, Span } from './span.ts';

/** The instrumentation scopes that etcd 3.7.3 uses, so that existing queries keep working. */
const SCOPES: Readonly<Record<Scope, { readonly name: string; readonly version: string }>> = {
  rpc: {
    name: 'go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc',
    version: '0.68.0',
  },
  etcd: { name: 'go.etcd.io/etcd', version: '' },
};
/** Flags for whether the parent span is remote. etcd always sets that for RPC spans. */
const HAS_IS_REMOTE = 0x100;
const IS_REMOTE = 0x200;

/** @param resource identifies the process that produced the spans */
export function exportRequest(
  resource: Attributes,
  spans: readonly Span[],
): ExportTraceServiceRequest {
  const scopeSpans = (['rpc', 'etcd'] as const).map((scope) => ({
    scope: SCOPES[scope],
    spans: spans.filter((span) => span.scope === scope).map(otlpSpan),
    schemaUrl: '',
  }));
  return {
    resourceSpans: [
      {
        resource: { attributes: keyValues(resource) },
        scopeSpans: scopeSpans.filter((one) => one.spans.length > 0),
        schemaUrl: '',
      },
    ],
  };
}

function otlpSpan(span: Span): OtlpSpan {
  const { context, error } = span;
  const isRpc = span.scope === 'rpc';
  return {
    traceId: context.traceId,
    spanId: context.spanId,
    traceState: context.state,
    parentSpanId: span.parentId ?? EMPTY_BYTES,
    name: span.name,
    kind: isRpc ? SpanKind.SERVER : SpanKind.INTERNAL,
    startTimeUnixNano: nanoseconds(span.startMs),
    endTimeUnixNano: nanoseconds(span.endMs ?? span.startMs),
    attributes: keyValues(span.attributes),
    events: span.events.map(({ name, atMs, attributes }) => ({
      name,
      timeUnixNano: nanoseconds(atMs),
      attributes: keyValues(attributes),
    })),
    status:
      error === undefined
        ? { code: StatusCode.UNSET, message: '' }
        : { code: StatusCode.ERROR, message: error },
    flags: context.flags | HAS_IS_REMOTE | (isRpc ? IS_REMOTE : 0),
  };
}

/** A Unix time in floating-point milliseconds is precise only to a microsecond. */
const nanoseconds = (ms: number): bigint => BigInt(Math.round(ms * 1000)) * 1000n;

const keyValues = (attributes: Attributes): KeyValue[] =>
  Object.entries(attributes).map(([key, value]) => ({
    key,
    value: {
      stringValue: typeof value === 'string' ? value : undefined,
      boolValue: typeof value === 'boolean' ? value : undefined,
      intValue: typeof value === 'number' || typeof value === 'bigint' ? BigInt(value) : undefined,
    },
  }));
