// Sends spans to an OpenTelemetry collector, using OTLP over gRPC without TLS, as etcd does.
import { Client, Metadata, credentials, status, type ServiceError } from '@grpc/grpc-js';
import type { Clock } from '../../../foundation/base/index.ts';
import { decode, encode } from '../../../foundation/wire/index.ts';
import {
  ExportTraceServiceRequest,
  ExportTraceServiceResponse,
} from '../../../foundation/wire/gen/otlp-trace.ts';
import { exportRequest } from './otlp.ts';
import type { Attributes, Span } from './span.ts';

const EXPORT = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
const TIMEOUT_MS = 10_000;
/**
 * Retryable statuses. RESOURCE_EXHAUSTED is excluded because it also means that a batch is too
 * large (https://opentelemetry.io/docs/specs/otlp/#failures).
 */
const RETRYABLE: readonly status[] = [
  status.CANCELLED,
  status.DEADLINE_EXCEEDED,
  status.ABORTED,
  status.OUT_OF_RANGE,
  status.UNAVAILABLE,
  status.DATA_LOSS,
];

/** Spans that the collector rejected permanently. */
export interface Rejection {
  readonly spans: number;
  readonly reason: string;
}

export class Collector {
  readonly address: string;
  private readonly clock: Clock;
  private readonly client: Client;
  private readonly resource: Attributes;

  /** Connects on the first send. */
  constructor(clock: Clock, address: string, resource: Attributes) {
    this.clock = clock;
    this.address = address;
    this.resource = resource;
    this.client = new Client(address, credentials.createInsecure(), {
      'grpc.enable_http_proxy': 0,
      'grpc.enable_retries': 0,
      // The backoff must end before the next batch, which would otherwise fail without a connection
      // attempt.
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.min_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 4_000,
    });
  }

  /** @throws ServiceError if the spans can be retried */
  send(spans: readonly Span[]): Promise<Rejection | undefined> {
    const deadline = this.clock.wallMs() + TIMEOUT_MS;
    return new Promise((resolve, reject) => {
      const onResponse = (
        error: ServiceError | null,
        response: ExportTraceServiceResponse | undefined,
      ): void => {
        const partial = response?.partialSuccess;
        if (error !== null && RETRYABLE.includes(error.code)) reject(error);
        else if (error !== null) resolve({ spans: spans.length, reason: error.message });
        else if (partial === undefined || partial.rejectedSpans === 0) resolve(undefined);
        else resolve({ spans: partial.rejectedSpans, reason: partial.errorMessage });
      };
      this.client.makeUnaryRequest(
        EXPORT,
        (request: ExportTraceServiceRequest) =>
          Buffer.from(encode(ExportTraceServiceRequest, request)),
        (bytes) => decode(ExportTraceServiceResponse, bytes),
        exportRequest(this.resource, spans),
        new Metadata(),
        { deadline },
        onResponse,
      );
    });
  }

  close(): void {
    this.client.close();
  }
}
