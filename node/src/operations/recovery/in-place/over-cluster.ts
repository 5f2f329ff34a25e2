// A restore over the running cluster: builds the data, plans, asks for confirmation, then stages
// and commits.
import { X509Certificate, randomUUID } from 'node:crypto';
import { highestRevision, isOwnedBy, issuedRevisions, surveyMembers } from '../../backup/index.ts';
import { parseInstallation } from '../../../foundation/base/index.ts';
import { openClient, type ClusterAccess } from '../../cluster-access/index.ts';
import { KubernetesApi } from '../../kubernetes/index.ts';
import { readClientState } from '../../../store/server-flags/client-state.ts';
import { readPemFileSync } from '../../../foundation/platform/user-files.ts';
import type { Accounts } from '../../../foundation/wire/gen/archive.ts';
import {
  currentAccounts,
  decidesAccess,
  isAuthEnabled,
  recordedAccounts,
  requireSameAccounts,
} from '../access/current-access.ts';
import { summaryOf } from '../access/declared-access.ts';
import { editDatabase } from '../access/edit-database.ts';
import { lastAccess, type LastAccess } from '../access/last-access.ts';
import { tryRecordRevision } from '../record-revision.ts';
import { withSnapshotFile, type BuiltSnapshot } from '../point-in-time/restored-state.ts';
import type { InPlaceTarget, Outcome, Plan, Restore } from '../request.ts';
import { LostClusterRestore, bumpAfterLoss, type LostCluster } from './lost-cluster.ts';
import { newCaAdvice } from './new-ca.ts';
import { planRestore, surveyCluster, type RestorePlan } from './plan.ts';
import { RestoreRecord } from './record.ts';
import type { SafetySpace } from './safety-backup.ts';
import { planSafetySpace } from './safety-space.ts';
import { restoreInPlace } from './stage-and-commit.ts';

interface Cluster extends InPlaceTarget {
  readonly record: RestoreRecord | undefined;
  readonly current: Accounts | undefined;
  readonly space: SafetySpace;
  /** Set when all volumes are empty. */
  readonly empty: { readonly rescue: LostClusterRestore; readonly lost: LostCluster } | undefined;
}

interface Proposal {
  readonly shown: Plan;
  /** Called after the confirmation, because it may start a placeholder member. */
  readonly prepare: () => Promise<RestorePlan>;
}

export async function restoreOverCluster(
  restore: Restore,
  target: InPlaceTarget,
): Promise<Outcome> {
  const { source, point } = restore;
  const { access, kit } = target;
  using api = kit && KubernetesApi.forJob();
  const record = kit && api && new RestoreRecord(api, kit);
  const rescue =
    access.kind === 'kubernetes' ? kit && api && new LostClusterRestore(api, kit) : undefined;
  const lost = await rescue?.detect(target.allowsAbsent);
  if (target.requiresEmpty && lost === undefined) {
    throw new Error(
      `nothing was restored: --if-empty is set, and ${access.name} is not a Kubernetes cluster without data`,
    );
  }
  // Reading the data can take minutes, so fail first if the cluster is unreachable.
  const databaseBytes = lost === undefined ? await databaseBytesOf(access) : 0;
  const space = await planSafetySpace(
    restore,
    target,
    target.takesSafetyBackup ? databaseBytes : 0,
  );
  const { current, hasAuth = false } = lost === undefined ? await runningAccess(target) : {};
  const last = await accessToKeep(restore, target, current);
  // The only member that is left may have missed a revocation, and so may the last backup.
  const isOwnAccess = (current && last.accounts === current) || isOwnedBy(point.backup, access);
  const keepsRecorded = kit && api && isOwnAccess && !target.restoresAuth;
  const recorded = keepsRecorded ? await recordedAccounts(api, kit) : undefined;
  const warned = { ...point, warnings: [...point.warnings, ...space.warnings, ...last.warnings] };
  const cluster = {
    ...target,
    record,
    current,
    space,
    empty: rescue && lost && { rescue, lost },
  };
  const epoch = lost === undefined ? await epochOf(access) : 0;
  const restoredAccess = {
    newest: target.restoresAuth ? undefined : last.accounts,
    recorded,
    running: current,
    wasAuthEnabled: hasAuth || last.wasAuthEnabled,
    disablesAuth: target.disablesAuth,
    rootPassword: lost && target.rootPassword,
    hasClients: kit?.clients !== undefined,
    ledger: access.stateDir === undefined ? undefined : readClientState(access.stateDir).ledger,
    login: access.login,
    certificateUser: certificateUserOf(target),
    saltSeed: randomUUID(),
  };
  const edit = (database: string) => editDatabase(database, restoredAccess, epoch);
  return await withSnapshotFile(source, point, edit, (built) =>
    planAndRestore({ ...restore, point: warned }, cluster, built),
  );
}

/** If damage hides the current users, the newest at the destination are the last that are known. */
async function runningAccess({ access, allowsAbsent, restoresAuth }: InPlaceTarget) {
  const { participants } = await surveyCluster(access, allowsAbsent);
  const current = await currentAccounts(participants);
  if (current !== undefined) return { current, hasAuth: current.isEnabled };
  const hasAuth = await isAuthEnabled(access);
  if (hasAuth && !restoresAuth && participants.every(({ survey }) => survey.auth === undefined))
    throw new Error(
      'nothing was restored: the members run an earlier release, and cannot report the users that a restore must keep. Upgrade a member first, or add --restore-auth to restore the users of that point',
    );
  return { current, hasAuth };
}

async function accessToKeep(
  restore: Restore,
  { access, restoresAuth, isUndo }: InPlaceTarget,
  current: Accounts | undefined,
): Promise<LastAccess> {
  // The restore that is undone may have disabled authentication.
  if (isUndo && current?.isEnabled === false && restore.point.backup.isAuthEnabled === true)
    return { accounts: undefined, wasAuthEnabled: true, warnings: [] };
  if (current !== undefined && (await decidesAccess(current, access, restore)))
    return { accounts: current, wasAuthEnabled: current.isEnabled, warnings: [] };
  return lastAccess(restore, !restoresAuth);
}

async function planAndRestore(
  restore: Restore,
  cluster: Cluster,
  built: BuiltSnapshot,
): Promise<Outcome> {
  const { source, point, operator } = restore;
  const { access, record, empty } = cluster;
  const { snapshot, state } = built;
  const proposal = await propose(restore, cluster, built);
  operator.showPlan(proposal.shown);
  if (restore.isPlanOnly) return { kind: 'planned' };
  if (!(await operator.confirm(access.name))) return { kind: 'declined' };
  const plan = await proposal.prepare();
  const report = await operator.interruptible((signal) =>
    restoreInPlace(plan, {
      signal,
      access,
      destination: source.destination,
      key: source.key,
      settings: cluster.settings,
      snapshot,
      async beforeCommit({ revision, clusterId }) {
        if (empty === undefined) await requireSameAccounts(plan.participants, cluster.current);
        if (plan.revisionBump > 0) await tryRecordRevision(source, revision, clusterId, ['']);
      },
      space: cluster.space,
      isSafe: empty === undefined && cluster.takesSafetyBackup,
      record: record && ((restored) => record.write(restored, point.backup.name)),
      note: (line) => operator.note(line),
    }),
  );
  const advice = empty && cluster.kit && newCaAdvice(cluster.kit);
  return { kind: 'in-place', point, state, report, generation: plan.generation, advice };
}

async function propose(
  { source, catalog, point }: Restore,
  cluster: Cluster,
  { state, auth }: BuiltSnapshot,
): Promise<Proposal> {
  const { access, record, empty, revisionBump } = cluster;
  const { backup } = point;
  const restored = state?.revision ?? point.revision;
  const issued = (await issuedRevisions(source.destination)).at(-1)?.revision ?? 0;
  const newest = Math.max(highestRevision(catalog), issued, restored);
  if (empty !== undefined) {
    const { lost, rescue } = empty;
    if (state?.successor !== undefined && isOwnedBy(backup, access) && cluster.requiresEmpty)
      throw new Error(
        `nothing was restored: the cluster had stepped down for ${state.successor}, and both would serve. To follow that cluster, set standby.from and delete the ConfigMap ${access.name}-cluster. To serve anyway, run \`kubectl binnacle restore\``,
      );
    const bump = bumpAfterLoss(lost, { restored, newest }, revisionBump);
    return {
      shown: { kind: 'lost-cluster', point, state, auth, cluster: access.name, lost, bump },
      prepare: () => rescue.prepare(lost, { access, backup, bump }, !cluster.requiresEmpty),
    };
  }
  const plan = await planRestore(access, backup, {
    bump: revisionBump,
    generationFloor: (await record?.generation()) ?? 0,
    allowAbsent: cluster.allowsAbsent,
    restoredRevision: restored,
    archivedRevision: newest,
  });
  const safety = cluster.takesSafetyBackup ? source.destination.label : undefined;
  const currentAuth = cluster.current && summaryOf(cluster.current);
  return {
    shown: { kind: 'in-place', point, state, auth, plan, currentAuth, safety },
    prepare: () => Promise.resolve(plan),
  };
}

async function databaseBytesOf(access: ClusterAccess): Promise<number> {
  const client = openClient(access);
  const members = await surveyMembers(client).finally(() => client.close());
  return Math.max(...members.map(({ status }) => status.dbSize));
}

function certificateUserOf({ access: { tls, login }, kit }: InPlaceTarget): string | undefined {
  const logsIn = kit === undefined ? login === undefined : kit.tls.mode === 'mutual';
  if (!logsIn || tls?.client.certFile === undefined) return undefined;
  const certificate = new X509Certificate(readPemFileSync(tls.client.certFile, 'certificate'));
  return certificate.toLegacyObject().subject.CN?.toString();
}

/** 0 for a cluster that is too damaged to tell, which must still be restorable. */
async function epochOf(access: ClusterAccess): Promise<number> {
  using client = openClient(access);
  const origin = await client.archive.origin({}).catch(() => undefined);
  return parseInstallation(origin?.installation ?? '')?.epoch ?? 0;
}
