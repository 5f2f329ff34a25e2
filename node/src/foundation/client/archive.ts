// Continuous archiving: a service of Binnacle, not of etcd.
import {
  ArchiveReportRequest,
  ArchiveService,
  type ArchiveReportResponse,
  type OriginResponse,
  type ReadLogRequest,
  type ReadLogResponse,
  type StepDownRequest,
} from '../wire/gen/archive.ts';
import type { CallOptions } from './options.ts';
import { headerOf, type Header } from './results.ts';
import type { Transport } from './transport.ts';

/**
 * How far the archive is. Only the leader knows `error`; a follower's `sinceReportMs` can be five
 * minutes too high.
 */
export interface ArchiveStatus {
  readonly header: Header;
  readonly timeline: string;
  /** No archiver reported within its hold time: members no longer keep the log for it. */
  readonly isExpired: boolean;
  readonly archivedIndex: number;
  /**
   * The latest point that can be restored, in milliseconds since the Unix epoch; 0 until there is a
   * base backup.
   */
  readonly archivedMs: number;
  /** The age of the oldest write that is not archived; 0 if there is none. */
  readonly lagMs: number;
  /** The time since an archiver last reported. */
  readonly sinceReportMs: number;
  /** The size of the log files that this member keeps only for the archive. */
  readonly retainedBytes: number;
  /** The archiver's current error; empty if there is none. */
  readonly error: string;
}

/** The Archive service. Members of etcd respond with Unimplemented. */
export class ArchiveClient {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Undefined while archiving is off. */
  async status(options: CallOptions = {}): Promise<ArchiveStatus | undefined> {
    const call = { ...options, retry: 'repeatable' } as const;
    const response = await this.#transport.unary(ArchiveService.status, {}, call);
    if (response.timeline === '') return undefined;
    return { ...response, header: headerOf(response.header) };
  }

  /**
   * Turns archiving off: members stop writing timestamps and keeping the log. A running archiver
   * turns it on again.
   * @param leader the leader's client URL
   * @throws EtcdError NotLeader
   */
  async disable(leader: string, options: CallOptions = {}): Promise<void> {
    await this.report(ArchiveReportRequest.create(), { ...options, endpoint: leader });
  }

  /** @internal */
  origin(options: CallOptions): Promise<OriginResponse> {
    return this.#transport.unary(ArchiveService.origin, {}, { ...options, retry: 'repeatable' });
  }

  /** @internal */
  async stepDown(request: StepDownRequest, options: CallOptions): Promise<void> {
    await this.#transport.unary(ArchiveService.stepDown, request, {
      ...options,
      retry: 'repeatable',
    });
  }

  /** @internal */
  readLog(request: ReadLogRequest, options: CallOptions): Promise<ReadLogResponse> {
    return this.#transport.unary(ArchiveService.readLog, request, { ...options, retry: 'once' });
  }

  /** @internal */
  report(request: ArchiveReportRequest, options: CallOptions): Promise<ArchiveReportResponse> {
    return this.#transport.unary(ArchiveService.report, request, { ...options, retry: 'once' });
  }
}
