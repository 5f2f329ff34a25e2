// The audit log (--audit-log-path), which records the requests that the policy selects. Loaded only
// if it is enabled.
import { hash } from 'node:crypto';
import type { Registry } from 'prom-client';
import { formatId, messageOf, type KeyChanges } from '../../../foundation/base/index.ts';
import type { CallObserver } from '../../api/index.ts';
import type { LeaseJournal } from '../../lease/index.ts';
import type { PeerRoute } from '../../peer/index.ts';
import { DEFAULT_AUDIT_POLICY } from '../../server-flags/audit-policy.ts';
import { BINNACLE_VERSION, type AuditConfig } from '../../server-flags/index.ts';
import type { MemberJournal, ObservedMember } from '../member.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import type { ApiMethod } from '../requests/methods.ts';
import type { Describe, Stage } from '../requests/pipeline.ts';
import { Callers } from './caller.ts';
import { newChain, type ChainPosition } from './chain.ts';
import { trackChanges } from './changes.ts';
import { ClusterEvents } from './cluster-events.ts';
import { failureText, registerAuditMetrics } from './health.ts';
import { LogFile, type AuditOutput } from './log-file.ts';
import { MethodRecords } from './method-records.ts';
import { recordedRoutes } from './peer-records.ts';
import { Policy } from './policy.ts';
import { PolicyFile } from './policy-file.ts';
import { Records } from './records.ts';
import { StandardOutput } from './standard-output.ts';
import { streamRecords } from './stream-records.ts';
import { AuditWriter } from './writer.ts';

const CLOSE_MS = 2_000;
/** How much of a torn write to record: enough to identify the caller. */
const SHOWN_TORN_CHARACTERS = 1024;

export interface AuditDeps {
  readonly config: AuditConfig;
  readonly member: Pick<
    ObservedMember,
    'config' | 'world' | 'logger' | 'store' | 'membership' | 'isLeader'
  >;
  readonly registry: Registry;
}

export class Audit {
  readonly records: Records;
  /** For /readyz and /health. Undefined in batch mode, where requests do not depend on the log. */
  readonly readiness: (() => string | undefined) | undefined;
  readonly observers: {
    readonly takeChanges: () => KeyChanges;
    readonly memberJournal: MemberJournal;
    readonly leaseJournal: LeaseJournal;
  };
  private readonly writer: AuditWriter;
  private readonly policyFile: PolicyFile | undefined;
  private readonly policy: Policy;
  private readonly callers = new Callers();
  private closing: Promise<void> | undefined;

  private constructor(
    { config, member }: AuditDeps,
    records: Records,
    writer: AuditWriter,
    policyFile: PolicyFile | undefined,
  ) {
    this.records = records;
    this.writer = writer;
    this.readiness = records.isBlocking ? () => failureText(config, writer) : undefined;
    this.policyFile = policyFile;
    this.policy = new Policy(DEFAULT_AUDIT_POLICY);
    const events = new ClusterEvents({ records, policy: () => this.currentPolicy, member });
    this.observers = {
      takeChanges: trackChanges(member.store),
      memberJournal: events.reconfigured,
      leaseJournal: events,
    };
  }

  /** @throws Error if the policy is invalid or the log cannot be opened */
  static async open(deps: AuditDeps): Promise<Audit> {
    const { config, member, registry } = deps;
    const { world, logger } = member;
    const { clock, random } = world;
    const isBlocking = config.mode === 'blocking';
    const start = Buffer.from(random.bytes(4)).toString('hex');
    const records = new Records({ clock, member: member.config.name, start, isBlocking });
    const policyFile =
      config.policyFile === ''
        ? undefined
        : await PolicyFile.open({
            path: config.policyFile,
            clock,
            logger,
            onChange: (text) =>
              records.event('policy-changed', { policySha256: hash('sha256', text) }),
          });
    const { output, place, torn } = await openOutput(deps, records);
    const droppedRecord = (count: number): string =>
      records.textOf(`"event":"dropped","records":${count}`);
    const writer = new AuditWriter({ clock, logger, output, place, droppedRecord });
    records.writeTo(writer);
    registerAuditMetrics(registry, config, writer);
    if (torn !== '') {
      const text = torn.slice(0, SHOWN_TORN_CHARACTERS);
      records.event('torn', { bytes: torn.length, text });
    }
    const members = member.membership.list().map(({ id, name }) => [formatId(id), name]);
    records.event('start', {
      version: BINNACLE_VERSION,
      mode: config.mode,
      members: Object.fromEntries(members) as Record<string, string>,
    });
    if (isBlocking) await writer.settled().catch(failStartup(config.path));
    logger.info('audit logging is enabled', {
      path: config.path,
      mode: config.mode,
      after: place.seq,
    });
    return new Audit(deps, records, writer, policyFile);
  }

  /** Records the requests of a unary or server-streaming method. */
  requestsOf(method: ApiMethod): Stage {
    const records = new MethodRecords(method, this.records);
    const isStream = method.registration.kind !== 'unary';
    return (request) => {
      const record = records.begin(this.currentPolicy, this.callers.of(request), request);
      if (record === undefined || !this.records.isBlocking) return record;
      if (!isStream && !method.changes(request.message)) return record;
      return record.announce()?.then(() => record);
    };
  }

  /** Records each request on a bidirectional stream. */
  streamsOf(method: ApiMethod): (describe: Describe) => CallObserver | undefined {
    const records = new MethodRecords(method, this.records);
    const begin = (request: ClientRequest) =>
      records.begin(this.currentPolicy, this.callers.of(request), request);
    return (describe) =>
      streamRecords(method.registration.path, (message) => {
        const request = describe(message);
        return request instanceof Promise ? request.then(begin) : begin(request);
      });
  }

  /** Adds auditing to the peer port's routes. */
  routes(routes: Readonly<Record<string, PeerRoute>>): Readonly<Record<string, PeerRoute>> {
    return recordedRoutes(routes, this.records, () => this.currentPolicy);
  }

  /** Flushes the remaining records. It can be called more than once. */
  close(): Promise<void> {
    return (this.closing ??= this.recordStop());
  }

  private async recordStop(): Promise<void> {
    this.records.event('stop');
    this.policyFile?.close();
    await this.writer.close(CLOSE_MS);
  }

  private get currentPolicy(): Policy {
    return this.policyFile?.current ?? this.policy;
  }
}

interface Opened {
  readonly output: AuditOutput;
  readonly place: ChainPosition;
  readonly torn: string;
}

async function openOutput({ config, member }: AuditDeps, records: Records): Promise<Opened> {
  const { world, logger } = member;
  const { path, rotation, mode } = config;
  if (path === '-') {
    const place = newChain();
    return { output: new StandardOutput(world.clock, place), place, torn: '' };
  }
  const isSynced = mode === 'blocking';
  const { file, ...end } = await LogFile.open({
    disk: world.disk,
    clock: world.clock,
    logger,
    path,
    rotation,
    isSynced,
    onDisplaced: (reason) => records.event('reopened', { reason }),
  }).catch(failStartup(path));
  return { output: file, ...end };
}

const failStartup =
  (path: string) =>
  (error: unknown): never => {
    throw new Error(`--audit-log-path: cannot write to ${path}: ${messageOf(error)}`, {
      cause: error,
    });
  };
