// A stand-in for an OpenTelemetry collector.
import * as grpc from '@grpc/grpc-js';
import { decode, encode } from '../../node/src/foundation/wire/index.ts';
import {
  ExportTraceServiceRequest,
  ExportTraceServiceResponse,
  type KeyValue,
  type Span,
} from '../../node/src/foundation/wire/gen/otlp-trace.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';

type Attributes = Readonly<Record<string, string | boolean | bigint | undefined>>;

/** A received span, with IDs in hexadecimal. */
export interface ReceivedSpan {
  readonly name: string;
  readonly kind: number;
  readonly traceId: string;
  readonly spanId: string;
  /** Empty for a root span. */
  readonly parentId: string;
  readonly flags: number;
  readonly state: string;
  /** Milliseconds since the Unix epoch. */
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Attributes;
  readonly events: readonly { readonly name: string; readonly attributes: Attributes }[];
  readonly status: { readonly code: number; readonly message: string };
  /** The instrumentation scope and the resource. */
  readonly scope: string;
  readonly resource: Attributes;
}

export class TraceCollector {
  readonly spans: ReceivedSpan[] = [];
  readonly #server: grpc.Server;
  readonly port: number;

  private constructor(server: grpc.Server, port: number) {
    this.#server = server;
    this.port = port;
  }

  /** @param port defaults to a free port */
  static async start(port = 0): Promise<TraceCollector> {
    const server = new grpc.Server();
    const bound = await new Promise<number>((resolve, reject) => {
      server.bindAsync(
        `127.0.0.1:${port}`,
        grpc.ServerCredentials.createInsecure(),
        (error, found) => (error ? reject(error) : resolve(found)),
      );
    });
    const collector = new TraceCollector(server, bound);
    server.addService(
      {
        export: {
          path: '/opentelemetry.proto.collector.trace.v1.TraceService/Export',
          requestStream: false,
          responseStream: false,
          requestSerialize: (message: ExportTraceServiceRequest) =>
            Buffer.from(encode(ExportTraceServiceRequest, message)),
          requestDeserialize: (bytes) => decode(ExportTraceServiceRequest, bytes),
          responseSerialize: (message: ExportTraceServiceResponse) =>
            Buffer.from(encode(ExportTraceServiceResponse, message)),
          responseDeserialize: (bytes) => decode(ExportTraceServiceResponse, bytes),
        },
      },
      {
        export: ((call, response) => {
          collector.#take(call.request);
          response(null, ExportTraceServiceResponse.create());
        }) satisfies grpc.handleUnaryCall<ExportTraceServiceRequest, ExportTraceServiceResponse>,
      },
    );
    return collector;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Waits for the first span that matches `isIt`. */
  async span(what: string, isIt: (span: ReceivedSpan) => boolean): Promise<ReceivedSpan> {
    await eventually(what, () => Promise.resolve(this.spans.some(isIt)));
    return this.spans.find(isIt)!; // it was just found, and spans are never removed
  }

  stop(): void {
    this.#server.forceShutdown();
  }

  #take({ resourceSpans }: ExportTraceServiceRequest): void {
    for (const { resource, scopeSpans } of resourceSpans)
      for (const { scope, spans } of scopeSpans)
        for (const span of spans)
          this.spans.push({
            ...received(span),
            scope: `${scope?.name} ${scope?.version}`.trim(),
            resource: attributesOf(resource?.attributes ?? []),
          });
  }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const attributesOf = (list: readonly KeyValue[]): Attributes =>
  Object.fromEntries(
    list.map(({ key, value }) => [
      key,
      value?.stringValue ?? value?.boolValue ?? value?.intValue ?? undefined,
    ]),
  );

function received(span: Span): Omit<ReceivedSpan, 'scope' | 'resource'> {
  return {
    name: span.name,
    kind: span.kind,
    flags: span.flags,
    state: span.traceState,
    traceId: hex(span.traceId),
    spanId: hex(span.spanId),
    parentId: hex(span.parentSpanId),
    startMs: Number(span.startTimeUnixNano) / 1e6,
    endMs: Number(span.endTimeUnixNano) / 1e6,
    attributes: attributesOf(span.attributes),
    events: span.events.map(({ name, attributes }) => ({
      name,
      attributes: attributesOf(attributes),
    })),
    status: { code: span.status?.code ?? 0, message: span.status?.message ?? '' },
  };
}
