// Per-member operations: status, database files, alarms and leadership.
import { createHash } from 'node:crypto';
import { equalBytes } from '../base/bytes.ts';
import { GrpcStatus, StatusError } from '../base/errors.ts';
import {
  AlarmAction,
  AlarmType,
  MaintenanceService,
  type AlarmResponse,
  type SnapshotResponse,
} from '../wire/gen/rpc.ts';
import { checkOptions } from './arguments.ts';
import { toClientError } from './errors.ts';
import type { CallOptions } from './options.ts';
import { headerOf, type Header } from './results.ts';
import { isOutOfStreamIds } from './retry.ts';
import type { Transport } from './transport.ts';

/** Options for calls that take the member's endpoint as an argument. */
export type MemberCallOptions = Omit<CallOptions, 'endpoint'>;

export interface SnapshotOptions extends CallOptions {
  /** Leaves the check of the final SHA-256 to a caller that hashes the stream anyway. */
  readonly skipHashCheck?: boolean;
}

export interface StatusResult {
  readonly header: Header;
  readonly version: string;
  readonly storageVersion: string;
  /** Size of the database file in bytes. `dbSizeInUse` is the part that is in use. */
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** The database quota in bytes. */
  readonly dbSizeQuota: number;
  /** The leader's ID as known to this member, or 0n if there is none. */
  readonly leader: bigint;
  readonly raftTerm: number;
  readonly raftIndex: number;
  readonly raftAppliedIndex: number;
  readonly isLearner: boolean;
  /** Current problems, such as active alarms or a missing leader. */
  readonly errors: string[];
  /** Whether a downgrade is in progress, and its target version. Not reported before etcd 3.6. */
  readonly downgradeInfo: { readonly enabled: boolean; readonly targetVersion: string } | undefined;
}

export interface HashResult {
  readonly header: Header;
  /** CRC32C of the store up to `hashRevision`. Equal on all members for the same revisions. */
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}

export type AlarmKind = 'none' | 'nospace' | 'corrupt';

export interface Alarm {
  readonly memberId: bigint;
  readonly alarm: AlarmKind;
}

export interface AlarmsResult {
  readonly header: Header;
  readonly alarms: Alarm[];
}

const KINDS: readonly AlarmKind[] = ['none', 'nospace', 'corrupt'];
const SHA256_BYTES = 32;

/** The Maintenance service. `endpoint` is the client URL of the target member. */
export class MaintenanceClient {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Returns a member's status. */
  async status(endpoint: string, options: MemberCallOptions = {}): Promise<StatusResult> {
    const call = { ...options, endpoint, retry: 'repeatable' } as const;
    const response = await this.#transport.unary(MaintenanceService.status, {}, call);
    return { ...response, header: headerOf(response.header) };
  }

  /**
   * Hashes a member's store at `revision`, by default the latest.
   * @throws EtcdError Compacted, FutureRev
   */
  async hashKv(
    endpoint: string,
    options: MemberCallOptions & { readonly revision?: number } = {},
  ): Promise<HashResult> {
    checkOptions(options);
    const request = { revision: options.revision ?? 0 };
    const call = { ...options, endpoint, retry: 'repeatable' } as const;
    const response = await this.#transport.unary(MaintenanceService.hashKV, request, call);
    return { ...response, header: headerOf(response.header) };
  }

  /**
   * Reclaims unused space in a member's database. This can take long, so it has no default timeout.
   */
  async defragment(endpoint: string, options: MemberCallOptions = {}): Promise<void> {
    const call = { timeoutMs: Infinity, ...options, endpoint, retry: 'once' } as const;
    await this.#transport.unary(MaintenanceService.defragment, {}, call);
  }

  /**
   * Streams a member's database in etcd's snapshot format. Write the chunks to a file in order. The
   * last chunk is the SHA-256 that `etcdutl snapshot` checks, and this method verifies it too.
   * @throws StatusError DataLoss if the checksum does not match
   */
  async *snapshot(options: SnapshotOptions = {}): AsyncGenerator<Uint8Array, void, void> {
    checkOptions(options);
    const { signal } = options;
    const stream = await this.#transport.serverStream(MaintenanceService.snapshot, {}, options);
    const cancel = (): void => stream.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    try {
      const sha256 = options.skipHashCheck === true ? undefined : createHash('sha256');
      let last: Uint8Array | undefined;
      for await (const message of stream) {
        const { blob } = message as SnapshotResponse; // the stream's iterator is untyped
        if (last !== undefined) sha256?.update(last);
        last = blob;
        yield blob;
      }
      if (sha256 === undefined) return;
      if (last?.length !== SHA256_BYTES || !equalBytes(last, sha256.digest())) {
        throw new StatusError(GrpcStatus.DataLoss, 'the snapshot does not match its checksum');
      }
    } catch (error) {
      if (signal?.aborted) throw signal.reason;
      if (!isOutOfStreamIds(toClientError(error))) throw toClientError(error);
      yield* this.snapshot(options);
    } finally {
      signal?.removeEventListener('abort', cancel);
      stream.cancel();
    }
  }

  /**
   * Transfers leadership to another voting member.
   * @throws EtcdError BadLeaderTransferee, or StatusError Unavailable if no endpoint belongs to the
   * leader
   */
  async moveLeader(targetId: bigint, options: CallOptions = {}): Promise<void> {
    checkOptions(options);
    const endpoint = options.endpoint ?? (await this.leaderEndpoint(options));
    const call = { ...options, endpoint, retry: 'once' } as const;
    await this.#transport.unary(MaintenanceService.moveLeader, { targetId }, call);
  }

  /**
   * Returns the client's endpoint that belongs to the leader.
   * @throws StatusError Unavailable if there is none
   */
  async leaderEndpoint(options: MemberCallOptions = {}): Promise<string> {
    checkOptions(options);
    for (const endpoint of this.#transport.pool.urls) {
      const status = await this.status(endpoint, { timeoutMs: 2_000, ...options }).catch(
        () => undefined,
      );
      options.signal?.throwIfAborted();
      if (status && status.leader !== 0n && status.header.memberId === status.leader) {
        return endpoint;
      }
    }
    throw new StatusError(GrpcStatus.Unavailable, 'no endpoint belongs to the leader');
  }

  /** Lists the active alarms. */
  async alarms(options: CallOptions = {}): Promise<Alarm[]> {
    return (await this.listAlarms(options)).alarms;
  }

  /** Lists the active alarms, with the response header. */
  listAlarms(options: CallOptions = {}): Promise<AlarmsResult> {
    return this.#alarm(AlarmAction.GET, { memberId: 0n, alarm: 'none' }, options);
  }

  /**
   * Disarms an alarm if it is active. Member 0n means all members, and `none` means all alarm
   * types.
   */
  async disarm(alarm: Partial<Alarm> = {}, options: CallOptions = {}): Promise<Alarm[]> {
    if (alarm === null) throw new TypeError('alarm must be an object');
    const { memberId = 0n, alarm: kind = 'none' } = alarm;
    return (await this.#alarm(AlarmAction.DEACTIVATE, { memberId, alarm: kind }, options)).alarms;
  }

  async #alarm(
    action: number,
    { memberId, alarm }: Alarm,
    options: CallOptions,
  ): Promise<AlarmsResult> {
    const request = { action, memberId, alarm: alarmType(alarm) };
    const call = { ...options, retry: 'repeatable' } as const;
    const response = await this.#transport.unary(MaintenanceService.alarm, request, call);
    return { header: headerOf(response.header), alarms: alarmsOf(response) };
  }
}

function alarmType(kind: AlarmKind): number {
  if (kind === 'nospace') return AlarmType.NOSPACE;
  return kind === 'corrupt' ? AlarmType.CORRUPT : AlarmType.NONE;
}

function alarmsOf(response: AlarmResponse): Alarm[] {
  return response.alarms.map(({ memberId, alarm }) => ({
    memberId,
    alarm: KINDS[alarm] ?? 'none',
  }));
}
