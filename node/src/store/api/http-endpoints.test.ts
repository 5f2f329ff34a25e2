// Health check responses, which must match etcd 3.7.3 exactly.
import { describe, expect, test } from 'vitest';
import { EtcdError, SILENT_LOGGER } from '../../foundation/base/index.ts';
import { AlarmType } from '../../foundation/wire/gen/rpc.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { httpEndpoints } from './http-endpoints.ts';

interface Situation {
  readonly auditLog?: () => string | undefined;
  readonly alarms?: readonly number[];
  readonly leader?: bigint;
  readonly readError?: Error;
  readonly isStalled?: boolean;
  readonly isLearner?: boolean;
  readonly clusterVersion?: string;
}

function ask(situation: Situation = {}) {
  const alarms = (situation.alarms ?? []).map((alarm) => ({ memberId: 1n, alarm }));
  const member = {
    membership: {
      isLocalLearner: situation.isLearner ?? false,
      clusterVersion: situation.clusterVersion,
    },
    stored: () => ({
      alarms: {
        list: () => alarms,
        has: (type: number) => alarms.some((one) => one.alarm === type),
      },
      storageVersion: situation.clusterVersion ?? '',
    }),
    raft: () => ({ leader: situation.leader ?? 1n }),
    linearizableRead: async () => {
      if (situation.readError !== undefined) throw situation.readError;
    },
    progress: { healthProblem: situation.isStalled ? 'the disk is stalled' : undefined },
    world: { clock: new FakeClock() },
    store: { range: () => ({}) },
  };
  const endpoints = httpEndpoints(member, '3.7.3', SILENT_LOGGER, undefined, situation.auditLog);
  return async (target: string, method = 'GET') => {
    const url = new URL(target, 'http://x');
    const query = new Map<string, string[]>();
    for (const [name, value] of url.searchParams)
      query.set(name, [...(query.get(name) ?? []), value]);
    const response = await endpoints(method, url.pathname, query);
    return response === undefined ? undefined : `${response.status} ${response.body}`;
  };
}

const OK = '200 {"health":"true","reason":""}';
const sick = (reason: string) => `503 {"health":"false","reason":"${reason}"}\n`;

describe('/health', () => {
  test.each<[string, string, Situation, string]>([
    ['of a healthy member', '/health', {}, OK],
    ['with an alarm', '/health', { alarms: [AlarmType.NOSPACE] }, sick('ALARM NOSPACE')],
    ['with the alarm excluded', '/health?exclude=NOSPACE', { alarms: [AlarmType.NOSPACE] }, OK],
    [
      'with a different alarm excluded',
      '/health?exclude=NOSPACE',
      { alarms: [AlarmType.NOSPACE, AlarmType.CORRUPT] },
      sick('ALARM CORRUPT'),
    ],
    ['without a leader', '/health', { leader: 0n }, sick('RAFT NO LEADER')],
    ['without a leader, serializable', '/health?serializable=true', { leader: 0n }, OK],
    [
      'when reads fail',
      '/health',
      { readError: new EtcdError('Timeout') },
      sick('RANGE ERROR:etcdserver: request timed out'),
    ],
  ])('%s', async (_, target, situation, expected) => {
    expect(await ask(situation)(target)).toBe(expected);
  });
});

describe('/livez and /readyz', () => {
  test('return ok, and list the checks if verbose', async () => {
    const get = ask();
    expect(await get('/livez')).toBe('200 ok\n');
    expect(await get('/livez?verbose')).toBe('200 [+]serializable_read ok\nok\n');
    expect(await get('/readyz?verbose')).toBe(
      '200 [+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n',
    );
    expect(await get('/readyz?verbose&exclude=linearizable_read&exclude=non_learner')).toBe(
      '200 [+]data_corruption ok\n[+]serializable_read ok\nok\n',
    );
  });

  test('list every check when one fails, and serve each check individually', async () => {
    const get = ask({ readError: new EtcdError('NoLeader'), alarms: [AlarmType.CORRUPT] });
    expect(await get('/readyz')).toBe(
      '503 [-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read ok\n' +
        '[-]linearizable_read failed: etcdserver: no leader\n[+]non_learner ok\n\n',
    );
    expect(await get('/readyz/serializable_read')).toBe('200 ok\n');
    expect(await get('/readyz/linearizable_read')).toContain('503 [-]linearizable_read');
    expect(await get('/livez')).toBe('200 ok\n');
  });

  test('report a learner as live but not ready', async () => {
    const get = ask({ isLearner: true });
    expect(await get('/livez')).toBe('200 ok\n');
    expect(await get('/readyz')).toContain('[-]non_learner failed: not supported for learner');
  });
});

test('/version', async () => {
  expect(await ask({ clusterVersion: '3.7.0' })('/version')).toBe(
    '200 {"etcdserver":"3.7.3","etcdcluster":"3.7.0","storage":"3.7.0"}',
  );
  expect(await ask()('/version')).toBe(
    '200 {"etcdserver":"3.7.3","etcdcluster":"not_decided","storage":"unknown"}',
  );
});

test('only GET is allowed, and other paths are not handled', async () => {
  const get = ask();
  for (const path of ['/health', '/version', '/livez', '/readyz/non_learner']) {
    expect(await get(path, 'POST')).toBe('405 Method Not Allowed\n');
  }
  for (const path of ['/', '/healthz', '/health/x', '/livez/linearizable_read', '/readyz/a/b']) {
    expect(await get(path), path).toBeUndefined();
  }
});

test('a blocking audit log that cannot be written fails readiness, but not liveness', async () => {
  const get = ask({ auditLog: () => 'the audit log is full' });
  expect(await get('/readyz')).toMatch(/^503 .*\[-\]audit_log failed: the audit log is full/s);
  expect(await get('/health')).toBe(sick('the audit log is full'));
  for (const path of ['/livez', '/health?serializable=true', '/readyz?exclude=audit_log'])
    expect(await get(path)).toMatch(/^200/);
});

test('a member whose disk is stalled is live but not ready', async () => {
  const get = ask({ isStalled: true });
  expect(await get('/readyz')).toMatch(/^503 .*linearizable_read failed: the disk is stalled/s);
  expect(await get('/health')).toMatch(/^503 .*the disk is stalled/);
  for (const path of ['/livez', '/health?serializable=true'])
    expect(await get(path)).toMatch(/^200/);
});
