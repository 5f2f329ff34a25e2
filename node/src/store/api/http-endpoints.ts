// The plain HTTP endpoints of the client port: /health, /livez, /readyz and /version.
import { waitAtMost, EMPTY_BYTES, type Logger, messageOf } from '../../foundation/base/index.ts';
import { AlarmType } from '../../foundation/wire/gen/rpc.ts';
import type { MemberApi, RaftPosition, StoredState } from './member-api.ts';

const RECHECK_MS = 500;

export interface HttpResult {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** Resolves with undefined for any other path. */
export type HttpEndpoints = (
  method: string,
  path: string,
  query: ReadonlyMap<string, readonly string[]>,
) => Promise<HttpResult | undefined>;

/** Receives health check results for metrics. */
export interface HealthObserver {
  health(isHealthy: boolean): void;
  /** @param group livez or readyz */
  check(group: string, name: string, isPassed: boolean): void;
}

interface ProbedMember extends Pick<MemberApi, 'progress' | 'linearizableRead'> {
  readonly membership: Pick<MemberApi['membership'], 'isLocalLearner' | 'clusterVersion'>;
  readonly store: { range(...query: Parameters<MemberApi['store']['range']>): unknown };
  readonly world: Pick<MemberApi['world'], 'clock'>;
  raft(): Pick<RaftPosition, 'leader'>;
  stored(): {
    readonly alarms: Pick<StoredState['alarms'], 'list' | 'has'>;
    readonly storageVersion: string;
  };
}

type Check = () => Promise<void>;

/** Returns the reason if the audit log is causing requests to fail, and undefined otherwise. */
type AuditLogCheck = () => string | undefined;

export function httpEndpoints(
  member: ProbedMember,
  etcdVersion: string,
  logger: Logger,
  observer?: HealthObserver,
  auditLog?: AuditLogCheck,
): HttpEndpoints {
  const checks = healthChecks(member, auditLog);
  return async (method, path, query) => {
    const [root = '', name] = path.slice(1).split('/', 2);
    const group = checks.get(root);
    const isKnown =
      path === '/health' ||
      path === '/version' ||
      (group !== undefined && path.split('/').length <= 3);
    if (!isKnown || (name !== undefined && group?.has(name) !== true)) return undefined;
    if (method !== 'GET') return text(405, 'Method Not Allowed\n', { Allow: 'GET' });
    if (path === '/health') {
      const response = await health(member, query, logger, auditLog);
      observer?.health(response.status === 200);
      return response;
    }
    if (path === '/version') return version(member, etcdVersion);
    const names = name === undefined ? [...(group?.keys() ?? [])] : [name];
    const observed = (check: string, isPassed: boolean) => observer?.check(root, check, isPassed);
    return runChecks(path, group ?? new Map(), names, query, logger, observed);
  };
}

async function health(
  member: ProbedMember,
  query: ReadonlyMap<string, readonly string[]>,
  logger: Logger,
  auditLog: AuditLogCheck | undefined,
): Promise<HttpResult> {
  const excluded = query.get('exclude') ?? [];
  const serializable = query.get('serializable')?.[0] === 'true';
  // Liveness probes use `serializable`, and a restart would lose the records that are queued.
  const auditFailure = serializable || excluded.includes('audit_log') ? undefined : auditLog?.();
  const reason = auditFailure ?? (await unhealthyReason(member, excluded, serializable));
  const body = JSON.stringify({ health: reason === '' ? 'true' : 'false', reason });
  if (reason === '')
    return { status: 200, headers: { 'Content-Type': 'text/plain; charset=utf-8' }, body };
  logger.warn('reported an unhealthy member at /health', { output: body, 'status-code': 503 });
  return text(503, `${body}\n`);
}

/** Returns an empty string if the member is healthy. */
async function unhealthyReason(
  member: ProbedMember,
  excluded: readonly string[],
  serializable: boolean,
): Promise<string> {
  for (const { alarm } of member.stored().alarms.list()) {
    const name = alarmName(alarm);
    if (!excluded.includes(name)) return `ALARM ${name}`;
  }
  if (!serializable && member.raft().leader === 0n) return 'RAFT NO LEADER';
  try {
    await read(member, serializable);
    return '';
  } catch (error) {
    return `RANGE ERROR:${messageOf(error)}`;
  }
}

export function alarmName(alarm: number): string {
  return Object.entries(AlarmType).find(([, value]) => value === alarm)?.[0] ?? 'UNKNOWN';
}

async function read(member: ProbedMember, serializable: boolean): Promise<void> {
  // Liveness checks are serializable, and a restart would help neither a disk nor a quorum.
  if (!serializable) await confirmProgress(member);
  member.store.range(EMPTY_BYTES, undefined, { limit: 1 });
}

/** A read needs no disk, so it can succeed while nothing commits. On a stuck member, it waits. */
async function confirmProgress(member: ProbedMember): Promise<void> {
  const { progress, world } = member;
  let read: Promise<boolean> | undefined;
  for (;;) {
    if (progress.healthProblem !== undefined) throw new Error(progress.healthProblem);
    read ??= member.linearizableRead().then(() => true);
    if (await waitAtMost(world.clock, RECHECK_MS, read)) return;
  }
}

function healthChecks(
  member: ProbedMember,
  auditLog: AuditLogCheck | undefined,
): ReadonlyMap<string, ReadonlyMap<string, Check>> {
  const serializableRead: Check = () => read(member, true);
  return new Map<string, ReadonlyMap<string, Check>>([
    ['livez', new Map([['serializable_read', serializableRead]])],
    [
      'readyz',
      new Map<string, Check>([
        ['data_corruption', () => noCorruption(member)],
        ['serializable_read', serializableRead],
        ['linearizable_read', () => read(member, false)],
        ['non_learner', () => notLearner(member)],
        ...(auditLog === undefined ? [] : [['audit_log', () => noFailure(auditLog)] as const]),
      ]),
    ],
  ]);
}

async function noFailure(check: AuditLogCheck): Promise<void> {
  const failure = check();
  if (failure !== undefined) throw new Error(failure);
}

async function noCorruption(member: ProbedMember): Promise<void> {
  if (member.stored().alarms.has(AlarmType.CORRUPT)) throw new Error('alarm activated: CORRUPT');
}

async function notLearner(member: ProbedMember): Promise<void> {
  if (member.membership.isLocalLearner) throw new Error('not supported for learner');
}

async function runChecks(
  path: string,
  checks: ReadonlyMap<string, Check>,
  names: readonly string[],
  query: ReadonlyMap<string, readonly string[]>,
  logger: Logger,
  observed: (name: string, isPassed: boolean) => void,
): Promise<HttpResult> {
  const excluded = query.get('exclude') ?? [];
  let report = '';
  let ok = true;
  for (const name of names) {
    if (names.length > 1 && excluded.includes(name)) continue;
    try {
      await checks.get(name)?.();
      observed(name, true);
      report += `[+]${name} ok\n`;
    } catch (error) {
      ok = false;
      observed(name, false);
      report += `[-]${name} failed: ${messageOf(error)}\n`;
    }
  }
  if (!ok) {
    logger.warn('a liveness or readiness check failed', {
      path,
      reason: report,
      'status-code': 503,
    });
    return text(503, `${report}\n`);
  }
  return text(200, query.has('verbose') ? `${report}ok\n` : 'ok\n');
}

function version(member: ProbedMember, etcdVersion: string): HttpResult {
  const body = JSON.stringify({
    etcdserver: etcdVersion,
    etcdcluster: member.membership.clusterVersion ?? 'not_decided',
    storage: member.stored().storageVersion || 'unknown',
  });
  return { status: 200, headers: { 'Content-Type': 'application/json' }, body };
}

function text(status: number, body: string, headers: Record<string, string> = {}): HttpResult {
  return {
    status,
    headers: {
      'Content-Type': 'text/plain; charset=utf-8',
      'X-Content-Type-Options': 'nosniff',
      ...headers,
    },
    body,
  };
}
