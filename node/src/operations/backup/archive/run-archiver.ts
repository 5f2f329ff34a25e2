// An archiver for a real cluster.
import { GrpcStatus, formatId, messageOf } from '../../../foundation/base/index.ts';
import { statusOf } from '../../../foundation/client/errors.ts';
import type { CallOptions, Client } from '../../../foundation/client/index.ts';
import { OriginResponse } from '../../../foundation/wire/gen/archive.ts';
import { realWorld } from '../../../foundation/platform/index.ts';
import { openClient, type ClusterAccess } from '../../cluster-access/index.ts';
import type { Destination } from '../destinations/destination.ts';
import { serviceOf } from '../destinations/urls.ts';
import { loadCatalog } from '../catalog.ts';
import { copyDelay } from '../copy-backoff.ts';
import { BackupError } from '../errors.ts';
import { Receipt } from '../receipt.ts';
import { save } from '../save.ts';
import { readKey, type BackupSettings } from '../settings.ts';
import { stalledLast, surveyMembers, withProgress, type SourceMember } from '../source.ts';
import { recordVerified, type StatusSink } from '../status.ts';
import { verify } from '../verify.ts';
import { Archiver } from './archiver.ts';
import type { ArchiveSettings } from './context.ts';
import { PolicyGuard } from './guard.ts';
import { ClusterSource, type MemberLink } from './source.ts';
import type { BaseBackup } from './timeline.ts';

/** This timeout is short, because finding a new leader waits this long for the old one. */
const SURVEY_TIMEOUT_MS = 1_000;
const CALL_TIMEOUT_MS = 5_000;
const ACCESS_RELOAD_MS = 2_000;
const MERGE_COUNT = 300;

export interface ArchiverOptions {
  /** Called again every two seconds: the login, TLS settings and members change. */
  readonly access: () => Promise<ClusterAccess>;
  readonly destination: Destination;
  /** The keys encrypt the log too. The other settings apply to base backups. */
  readonly backup: BackupSettings;
  readonly settings: Omit<ArchiveSettings, 'mergeCount'>;
  /** Where verified base backups are recorded. */
  readonly status?: StatusSink | undefined;
  readonly note: (line: string) => void;
  /** Aborting it uploads the remaining log and ends the run. */
  readonly signal: AbortSignal;
}

/** @throws BackupError Key, and as Archiver.run */
export function runArchiver(options: ArchiverOptions): Promise<void> {
  const { signal } = options;
  return withArchiver(options, (archiver) => {
    if (signal.aborted) archiver.stop();
    signal.addEventListener('abort', () => archiver.stop());
    return archiver.run();
  });
}

/** @throws BackupError */
export function takeBaseBackup(options: ArchiverOptions): Promise<BaseBackup> {
  return withArchiver(options, (archiver) => archiver.takeBase(), true);
}

async function withArchiver<T>(
  options: ArchiverOptions,
  work: (archiver: Archiver) => Promise<T>,
  isOnDemand = false,
): Promise<T> {
  const { destination, note, signal } = options;
  const { clock, random } = realWorld();
  const firstKey = await readKey(options.backup);
  const connection = new Connection(options.access, await options.access());
  const place = { destination, owner: connection.access, note };
  const windowMs = isOnDemand ? undefined : options.settings.windowMs;
  const policy = new PolicyGuard(place, options.backup, firstKey, windowMs);
  const key = () => Promise.resolve(policy.key);
  // Archiving never waits for the Kubernetes API server, which may be unavailable.
  const record = (): void => {
    if (options.status === undefined) return;
    recordVerified(options.status, destination, connection.access).catch((error: unknown) =>
      note(`the backup status could not be written: ${messageOf(error)}`),
    );
  };
  record();
  let receipt = new Receipt();
  const archiver = new Archiver({
    settings: {
      ...options.settings,
      mergeCount: MERGE_COUNT,
      rereads: serviceOf(destination.label) === undefined,
    },
    owner: connection.access,
    clock,
    random,
    source: new ClusterSource(() => connection.discover()),
    destination,
    policy,
    key,
    async save(memberIds, isRepair) {
      const { access } = connection;
      const delay = isOnDemand
        ? undefined
        : copyDelay(await loadCatalog(destination), access, 'archive');
      if (delay !== undefined)
        throw new BackupError(
          'Refused',
          `${delay}. To take one now, run 'binnacle archive --base-backup'`,
        );
      const marks = isRepair && !isOnDemand ? { isRepair } : {};
      receipt = new Receipt();
      return save(access, destination, {
        reason: 'archive',
        settings: options.backup,
        key: await key(),
        memberIds,
        marks,
        receipt,
      });
    },
    verify: options.backup.verifies
      ? async (backup) =>
          verify(destination, backup, { key: await key(), receipt, signal }).finally(record)
      : undefined,
    note,
  });
  try {
    return await work(archiver);
  } finally {
    connection.client.close();
  }
}

/** The leader first, then by term and applied index. */
export async function membersByRecency(
  client: Client,
  timeoutMs?: number,
): Promise<SourceMember[]> {
  const members = await surveyMembers(client, timeoutMs);
  const leads = ({ role }: SourceMember): number => Number(role === 'leader');
  return members
    .filter(({ role }) => role !== 'learner')
    .sort(
      (a, b) =>
        leads(b) - leads(a) ||
        b.status.raftTerm - a.status.raftTerm ||
        b.appliedIndex - a.appliedIndex,
    );
}

class Connection {
  access: ClusterAccess;
  client: Client;
  private readonly resolve: () => Promise<ClusterAccess>;
  private timeoutMs = SURVEY_TIMEOUT_MS;
  private loadedAtMs = 0;

  constructor(resolve: () => Promise<ClusterAccess>, access: ClusterAccess) {
    this.resolve = resolve;
    this.access = access;
    this.client = openClient(access);
  }

  async discover(): Promise<MemberLink[]> {
    const client = await this.reload();
    const { timeoutMs } = this;
    // If no member responds, the next attempt allows for a slow network or login.
    this.timeoutMs = CALL_TIMEOUT_MS;
    const recent = await membersByRecency(client, timeoutMs);
    this.timeoutMs = SURVEY_TIMEOUT_MS;
    // The first member decides whether the history has changed, so it must remain the most recent.
    const others = await withProgress(recent.slice(1), this.access);
    const members = [...recent.slice(0, 1), ...others.sort(stalledLast)];
    return members.map(({ id, role, endpoint }) => {
      const call = { endpoint, timeoutMs: CALL_TIMEOUT_MS };
      return {
        id: formatId(id),
        isLeader: role === 'leader',
        readLog: async (request) => (await this.current()).archive.readLog(request, call),
        report: async (request) => (await this.current()).archive.report(request, call),
        origin: () => this.origin(call),
        stepDown: async (request) => (await this.current()).archive.stepDown(request, call),
      };
    });
  }

  private async origin(call: CallOptions): Promise<OriginResponse> {
    return (await this.current()).archive.origin(call).catch((error: unknown) => {
      // During an upgrade, the leader can be of a version without it.
      if (statusOf(error) === GrpcStatus.Unimplemented) return OriginResponse.create();
      throw error;
    });
  }

  /**
   * The kit mounts a login shortly before it enables authentication, so waiting for a failure would
   * be too late.
   */
  private async current(): Promise<Client> {
    return performance.now() - this.loadedAtMs < ACCESS_RELOAD_MS ? this.client : this.reload();
  }

  private async reload(): Promise<Client> {
    this.loadedAtMs = performance.now();
    const access = await this.resolve().catch(() => this.access);
    if (JSON.stringify(access) !== JSON.stringify(this.access)) {
      const previous = this.client;
      this.client = openClient(access);
      this.access = access;
      // Close the previous client later, because its calls may still be in flight.
      setTimeout(() => previous.close(), CALL_TIMEOUT_MS).unref();
    }
    return this.client;
  }
}
