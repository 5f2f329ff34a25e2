// Call counters by method and by client API version.
import { GrpcStatus, bucketIndex } from '../../../foundation/base/index.ts';
import { UNKNOWN_VERSION } from '../../rpc/index.ts';
import type { MethodKind } from '../../../foundation/wire/index.ts';

/**
 * Bucket bounds in seconds: the union of those of grpc_server_handling_seconds and of etcd's
 * request duration metric.
 */
export const DURATION_BOUNDS: readonly number[] = [
  0.001, 0.002, 0.004, 0.005, 0.008, 0.01, 0.016, 0.025, 0.032, 0.05, 0.064, 0.1, 0.128, 0.25,
  0.256, 0.5, 0.512, 1, 1.024, 2.048, 2.5, 4.096, 5, 8.192, 10,
];

/** The durations of calls with the same outcome. */
export class CallDurations {
  sumMs = 0;
  /** Indexed like DURATION_BOUNDS, with a final overflow bucket. */
  readonly counts = new Float64Array(DURATION_BOUNDS.length + 1);

  add(durationMs: number): void {
    this.sumMs += durationMs;
    this.counts[bucketIndex(DURATION_BOUNDS, durationMs / 1000)]!++;
  }
}

/** Plain counters for one method. Names and labels are added at scrape time. */
export class MethodCounters {
  /** `/service/method`. */
  readonly path: string;
  readonly kind: MethodKind;
  startedCalls = 0;
  receivedMessages = 0;
  receivedBytes = 0;
  sentMessages = 0;
  sentBytes = 0;
  /** Finished calls by status code. */
  readonly byStatus = new Float64Array(Object.keys(GrpcStatus).length);
  readonly succeeded = new CallDurations();
  readonly failed = new CallDurations();

  constructor(path: string, kind: MethodKind) {
    this.path = path;
    this.kind = kind;
  }

  finished(status: GrpcStatus, durationMs: number): void {
    this.byStatus[status]!++;
    (status === GrpcStatus.OK ? this.succeeded : this.failed).add(durationMs);
  }
}

/**
 * Clients can send any version, so those beyond this many distinct values are counted as unknown.
 */
const MAX_VERSIONS = 16;

/** Calls by client API version. */
export class ClientCounters {
  private readonly versions = new Map([[UNKNOWN_VERSION, { unary: 0, streams: 0 }]]);

  started(version: number, kind: MethodKind): void {
    let calls = this.versions.get(version);
    if (calls === undefined && this.versions.size < MAX_VERSIONS) {
      calls = { unary: 0, streams: 0 };
      this.versions.set(version, calls);
    }
    calls ??= this.versions.get(UNKNOWN_VERSION)!;
    calls[kind === 'unary' ? 'unary' : 'streams']++;
  }

  *calls(): Iterable<{ version: number; unary: number; streams: number }> {
    for (const [version, calls] of this.versions)
      if (calls.unary + calls.streams > 0) yield { version, ...calls };
  }
}
