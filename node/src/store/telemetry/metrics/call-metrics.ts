// gRPC call metrics, with the names used by go-grpc-prometheus and etcd.
import type { Registry } from 'prom-client';
import { GrpcStatus, exponentialBounds, bucketIndex } from '../../../foundation/base/index.ts';
import { clientVersionText, type CallObserver } from '../../rpc/index.ts';
import type { MethodKind } from '../../../foundation/wire/index.ts';
import {
  ClientCounters,
  DURATION_BOUNDS,
  MethodCounters,
  type CallDurations,
} from './call-counters.ts';
import {
  ifObserved,
  registerCounterVec,
  registerCounter,
  registerHistogram,
  type HistogramSeries,
  type Labels,
} from './register.ts';

/** go-grpc-prometheus's names for the method types. */
const GRPC_TYPES: Readonly<Record<MethodKind, string>> = {
  unary: 'unary',
  serverStream: 'server_stream',
  clientStream: 'client_stream',
  bidiStream: 'bidi_stream',
};
const METHOD_LABELS = ['grpc_method', 'grpc_service', 'grpc_type'] as const;
type MethodLabel = (typeof METHOD_LABELS)[number];
const CODES = Object.keys(GrpcStatus);

const BY_METHOD = [
  ['grpc_server_started_total', 'gRPC calls that clients have started.', 'startedCalls'],
  ['grpc_server_msg_received_total', 'Request messages read from gRPC calls.', 'receivedMessages'],
  ['grpc_server_msg_sent_total', 'Response messages written to gRPC calls.', 'sentMessages'],
] as const;
const BYTES = [
  [
    'etcd_network_client_grpc_received_bytes_total',
    'Size of all gRPC request messages, in bytes.',
    'receivedBytes',
  ],
  [
    'etcd_network_client_grpc_sent_bytes_total',
    'Size of all gRPC response messages, in bytes.',
    'sentBytes',
  ],
] as const;

/** Prometheus's DefBuckets, which go-grpc-prometheus uses. */
const HANDLING_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const REQUEST_BOUNDS = exponentialBounds(0.001, 14);

export class CallMetrics {
  /** Must be notified of every call. */
  readonly observer: CallObserver = {
    started: (path, kind, clientVersion) => {
      this.countersOf(path, kind).startedCalls++;
      this.clients.started(clientVersion, kind);
    },
    received: (path, kind, bytes) => {
      const counters = this.countersOf(path, kind);
      counters.receivedMessages++;
      counters.receivedBytes += bytes;
    },
    sent: (path, kind, bytes, messages) => {
      const counters = this.countersOf(path, kind);
      counters.sentMessages += messages;
      counters.sentBytes += bytes;
    },
    finished: (path, kind, status, durationMs) =>
      this.countersOf(path, kind).finished(status, durationMs),
  };
  private readonly methods = new Map<string, MethodCounters>();
  private readonly clients = new ClientCounters();
  private readonly registry: Registry;

  /** @param showsDurations --metrics=extensive */
  constructor(registry: Registry, isExtensive: boolean) {
    this.registry = registry;
    const all = (): MethodCounters[] => [...this.methods.values()];
    for (const [name, help, field] of BY_METHOD)
      registerCounterVec(registry, name, help, METHOD_LABELS, () =>
        all().map((method) => [labelsOf(method), method[field]]),
      );
    registerCounterVec(
      registry,
      'grpc_server_handled_total',
      'Finished gRPC calls, by status code.',
      ['grpc_code', ...METHOD_LABELS],
      () => all().flatMap(handledOf),
    );
    for (const [name, help, field] of BYTES)
      registerCounter(registry, name, help, () =>
        all().reduce((sum, method) => sum + method[field], 0),
      );
    this.registerClientRequests();
    this.registerRequestDuration();
    if (isExtensive) this.registerHandlingDuration();
  }

  /** Exports a method's series before its first call. */
  show(path: string, kind: MethodKind): void {
    this.countersOf(path, kind);
  }

  private countersOf(path: string, kind: MethodKind): MethodCounters {
    let method = this.methods.get(path);
    if (method === undefined) {
      method = new MethodCounters(path, kind);
      this.methods.set(path, method);
    }
    return method;
  }

  private registerClientRequests(): void {
    registerCounterVec(
      this.registry,
      'etcd_server_client_requests_total',
      'Calls by kind and by the API version that the client reports.',
      ['type', 'client_api_version'],
      () =>
        [...this.clients.calls()].flatMap(({ version, unary, streams }) =>
          Object.entries({ unary, stream: streams })
            .filter(([, count]) => count > 0)
            .map(
              ([type, count]) =>
                [{ type, client_api_version: clientVersionText(version) }, count] as const,
            ),
        ),
    );
  }

  /** Includes the time spent in HTTP/2 handling, which etcd's measurement excludes. */
  private registerRequestDuration(): void {
    registerHistogram(
      this.registry,
      'etcd_server_request_duration_seconds',
      'Time to serve a request, by request type.',
      ['type', 'success'],
      () =>
        [...this.methods.values()].flatMap(({ path, kind, succeeded, failed }) => {
          const type = kind === 'unary' ? requestTypeOf(path) : undefined;
          if (type === undefined) return [];
          return [
            ...ifObserved({ type, success: 'true' }, requestSeries(succeeded)),
            ...ifObserved({ type, success: 'false' }, requestSeries(failed)),
          ];
        }),
    );
  }

  private registerHandlingDuration(): void {
    registerHistogram(
      this.registry,
      'grpc_server_handling_seconds',
      'Time from the start of a gRPC call to its final status.',
      METHOD_LABELS,
      () =>
        [...this.methods.values()].map(({ path, kind, succeeded, failed }) => ({
          labels: labelsOf({ path, kind }),
          bounds: HANDLING_BOUNDS,
          counts: countsWithin(HANDLING_BOUNDS, succeeded, failed),
          sum: (succeeded.sumMs + failed.sumMs) / 1000,
        })),
    );
  }
}

/**
 * Like etcd, exports all codes from the start, because rate() misses the first increment of a new
 * series.
 */
const handledOf = (method: MethodCounters): [Labels<'grpc_code' | MethodLabel>, number][] =>
  CODES.map((code, status) => [
    { grpc_code: code, ...labelsOf(method) },
    method.byStatus[status] ?? 0,
  ]);

function requestSeries(durations: CallDurations): HistogramSeries {
  const counts = countsWithin(REQUEST_BOUNDS, durations);
  return { bounds: REQUEST_BOUNDS, counts, sum: durations.sumMs / 1000 };
}

/** Merges counts by DURATION_BOUNDS into the coarser `bounds`. */
function countsWithin(bounds: readonly number[], ...all: readonly CallDurations[]): number[] {
  const within = new Array<number>(bounds.length + 1).fill(0);
  for (const { counts } of all)
    counts.forEach((count, i) => {
      within[bucketIndex(bounds, DURATION_BOUNDS[i] ?? Infinity)]! += count;
    });
  return within;
}

/** etcd's name for the request type, or undefined if etcd does not measure it. */
function requestTypeOf(path: string): string | undefined {
  const [, service, method = ''] = path.split('/');
  switch (service) {
    case 'etcdserverpb.KV':
      return method === 'Compact' ? 'Compaction' : method;
    case 'etcdserverpb.Auth':
      return method.startsWith('Auth') ? method : `Auth${method}`;
    default:
      return ['LeaseGrant', 'LeaseRevoke', 'Alarm'].find((type) => type === method);
  }
}

function labelsOf({ path, kind }: Pick<MethodCounters, 'path' | 'kind'>): Labels<MethodLabel> {
  const [, service = '', method = ''] = path.split('/');
  // Sorted by name like the Go client's output, because some consumers match whole lines.
  return { grpc_method: method, grpc_service: service, grpc_type: GRPC_TYPES[kind] };
}
