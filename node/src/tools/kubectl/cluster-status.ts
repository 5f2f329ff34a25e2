// Collects the status of a cluster on Kubernetes from its objects and members.
import { X509Certificate } from 'node:crypto';
import {
  isReady,
  memberContainerOf,
  memberSlices,
  zonesOf,
  type EndpointSlice,
} from '../../operations/kubernetes/index.ts';
import { firstToExpire, pathOf } from '../../foundation/platform/x509/path.ts';
import { PEM_CERTIFICATE } from '../../foundation/platform/x509/trust.ts';
import { z } from 'zod';
import { CLIENT_STATE_FILE, parseClientState } from '../../store/server-flags/client-state.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import {
  CLUSTER_STATE_CODES,
  LOST_STATES,
  NOTHING_SEEN,
  clientStatuses,
  clusterState,
  stateNote,
} from '../status/index.ts';
import { SECONDARY_STATUS_FILE, STATUS_FILE } from '../../foundation/wire/backup-status-files.ts';
import { storedBackupStatus } from '../../foundation/wire/backup-status.ts';
import { gatherArchiveState } from './archive-state.ts';
import { prepareDoctor } from './doctor.ts';
import { DAMAGED, type Alarm, type MemberRow, type StatusModel } from './status-model.ts';
import type { Kubectl } from './kubectl.ts';
import { gatherLeftovers } from './leftover-claims.ts';
import { selectorOf } from './member-pod.ts';
import type { PrintedPod, PrintedSet } from './objects.ts';
import { gatherReconcilerState } from './reconciler-state.ts';
import { readRole } from './role.ts';
import type { openSession } from './session/session.ts';

const standbyProgress = z.object({
  source: z.string(),
  revision: z.number(),
  completeUntilMs: z.number(),
  lagMs: z.number(),
  isSourceSilent: z.boolean(),
  isDestinationSilent: z.boolean(),
  steppedDownFor: z.string(),
  problem: z.string(),
  token: z.string().default(''),
});

/** An item of `binnacle doctor -w json`. */
const reported = z.object({
  severity: z.string(),
  what: z.string(),
  advice: z.string().optional(),
  state: z.string().optional(),
  objects: z.array(z.string()).optional(),
  cluster: z
    .object({
      code: z.enum(CLUSTER_STATE_CODES),
      title: z.string(),
      cause: z.string(),
      action: z.string(),
      isHealthy: z.boolean(),
    })
    .optional(),
  member: z
    .object({
      name: z.string(),
      role: z
        .enum(['leader', 'follower', 'learner', 'no leader', 'standby'])
        .optional()
        .catch(undefined),
      binnacleVersion: z.string().optional(),
      revision: z.number().optional(),
      dbSize: z.number().optional(),
      standby: standbyProgress.optional().catch(undefined),
    })
    .optional(),
});
type Reported = z.infer<typeof reported>;

const storedPolicy = z.object({ accept: z.string(), advertise: z.string() });

/** The parts of kit.json that the status shows. Its other keys differ between releases. */
const storedConfiguration = z
  .object({
    tls: z.object({ issuer: z.string() }),
    backup: z
      .object({
        enabled: z.boolean(),
        secondary: z.object({ destination: z.object({ kind: z.string() }) }).nullish(),
      })
      .optional(),
  })
  .transform(({ tls, backup }) => ({
    issuer: tls.issuer,
    hasBackups: backup?.enabled === true,
    hasSecondary: (backup?.secondary?.destination.kind ?? 'none') !== 'none',
  }));

const recordOf = <T>(schema: z.ZodType<T>, text: string | undefined) =>
  text === undefined ? undefined : (jsonRecordIn(schema, text) ?? DAMAGED);

/** Returns undefined if the cluster does not exist. */
export async function gatherStatus(
  kubectl: Kubectl,
  name: string,
  serverTls: string,
  open?: typeof openSession,
): Promise<StatusModel | undefined> {
  const set = await kubectl.get<PrintedSet>('statefulset', name);
  if (set === undefined) return undefined;
  await using doctor = await prepareDoctor({ kubectl, name }, open);
  // These wait for timeouts if a member is down, so objects read meanwhile would be outdated.
  const [findings, archive] = await Promise.all([
    askMembers(doctor),
    gatherArchiveState(kubectl, name, doctor.session),
  ]);
  const [pods, reconciler, config, tls, secret, backup, role] = await Promise.all([
    kubectl.list<PrintedPod>('pods', `${selectorOf(name)},app.kubernetes.io/component=member`),
    gatherReconcilerState(kubectl, name),
    readData(kubectl, 'configmap', `${name}-config`),
    readData(kubectl, 'configmap', `${name}-tls`),
    readData(kubectl, 'secret', serverTls),
    readData(kubectl, 'configmap', `${name}-backup-status`),
    readRole(kubectl, name),
  ]);
  // Not every user may list them.
  const zones = zonesOf(
    await kubectl.list<EndpointSlice>('endpointslices', memberSlices(name)).catch(() => []),
  );
  const configured = jsonRecordIn(storedConfiguration, config['kit.json'] ?? '');
  const clients = tls[CLIENT_STATE_FILE];
  const responses = findings.flatMap(({ member }) => member ?? []);
  const members = pods
    .map((pod) => ({ ...memberRow(pod, responses), zone: zones.get(pod.metadata.name) ?? '' }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    name,
    state: findings.find(({ cluster }) => cluster)?.cluster ?? clusterState(NOTHING_SEEN, []),
    image: set.spec.template.spec.containers[0]?.image ?? '',
    desired: set.spec.replicas,
    members,
    leftovers: await gatherLeftovers(kubectl, name, set.spec.replicas, members),
    role,
    steppedDown: findings
      .find(({ state }) => state === 'stepped-down')
      ?.what.replace(/^\S+ has /, ''),
    alarms: findings.filter(isAlarm).map(alarmOf),
    policy: recordOf(storedPolicy, tls['policy.json']),
    certificateNotAfter: notAfter(Buffer.from(secret['tls.crt'] ?? '', 'base64').toString()),
    configured,
    reconciler,
    archive,
    ...(clients !== undefined && {
      clients: clientStatuses(parseClientState(clients), Date.now()),
    }),
    backup: recordOf(storedBackupStatus, backup[STATUS_FILE]),
    secondary: configured?.hasSecondary
      ? { status: recordOf(storedBackupStatus, backup[SECONDARY_STATUS_FILE]) }
      : undefined,
  };
}

async function askMembers(doctor: Awaited<ReturnType<typeof prepareDoctor>>): Promise<Reported[]> {
  const { session } = doctor;
  if (session === undefined) {
    const findings = await doctor.findingsAlone();
    return z.array(reported).parse([...findings, stateNote(clusterState(NOTHING_SEEN, findings))]);
  }
  const command = [...doctor.commandIn(session), '--skip-hash', '-w', 'json'];
  const { stdout, stderr } = await session.capture(command);
  const what = `the members were not checked. ${stderr.trim()}`;
  return jsonRecordIn(z.array(reported), stdout) ?? [{ severity: 'critical', what }];
}

const isAlarm = ({ severity, objects }: Reported): boolean =>
  severity === 'critical' || objects !== undefined;

const alarmOf = ({ what, advice = '', state = '', objects }: Reported): Alarm => ({
  what,
  advice: LOST_STATES.includes(state) || objects !== undefined ? advice : '',
});

function memberRow(
  pod: PrintedPod,
  responses: readonly NonNullable<Reported['member']>[],
): Omit<MemberRow, 'zone'> {
  const { name, deletionTimestamp } = pod.metadata;
  const response = responses.find((member) => member.name === name);
  const container = memberContainerOf(pod);
  const readyState = response === undefined && responses.length > 0 ? 'unreachable' : 'ready';
  const phase = pod.status.phase === 'Running' ? 'starting' : (pod.status.phase ?? '');
  const state = container?.state?.waiting?.reason ?? (isReady(pod) ? readyState : phase);
  return {
    name,
    node: pod.spec.nodeName ?? '',
    state: deletionTimestamp === undefined ? state : 'terminating',
    role: response?.role,
    standby: response?.standby,
    version: response?.binnacleVersion,
    revision: response?.revision,
    dbSize: response?.dbSize,
    restarts: container?.restartCount ?? 0,
  };
}

/** Empty if the object does not exist, or access is denied. */
async function readData(kubectl: Kubectl, kind: 'configmap' | 'secret', name: string) {
  const { code, stdout } = await kubectl.try(['get', kind, name, '-o', 'json']);
  if (code !== 0) return {};
  return (JSON.parse(stdout) as { data?: Record<string, string> }).data ?? {};
}

function notAfter(pem: string): Date | undefined {
  try {
    const chain = (pem.match(PEM_CERTIFICATE) ?? []).map((one) => new X509Certificate(one));
    return firstToExpire(pathOf(chain, []))?.validToDate;
  } catch {
    return undefined;
  }
}
