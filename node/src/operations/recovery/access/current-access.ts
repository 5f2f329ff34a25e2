// Reads who has access to the running cluster, so that a restore can keep that.
import { isDeepStrictEqual } from 'node:util';
import { compareAccounts } from '../../../store/auth/index.ts';
import {
  Lineages,
  identifyCluster,
  isOwnedBy,
  mostCurrent,
  originOf,
  surveyMembers,
} from '../../backup/index.ts';
import { instanceOf } from '../../backup/manifest.ts';
import { openClient, type ClusterAccess } from '../../cluster-access/index.ts';
import type { KubernetesApi, ObjectName } from '../../kubernetes/index.ts';
import { ProgressStore } from '../../pod/index.ts';
import type { Accounts } from '../../../foundation/wire/gen/archive.ts';
import type { Participant } from '../in-place/plan.ts';
import { RefusedError } from '../peer-port.ts';
import type { Restore } from '../request.ts';

/**
 * Those of the members that are furthest ahead. If one of them is damaged, the majority decides.
 * Undefined if no member can report them.
 * @throws BackupError Member
 */
export async function currentAccounts(
  participants: readonly Participant[],
): Promise<Accounts | undefined> {
  const reported = await Promise.all(
    participants.map(({ port, survey }) =>
      port.accounts(survey.clusterId).catch((error: unknown) => {
        // It runs an earlier release, or its database is damaged.
        if (error instanceof RefusedError) return [];
        throw error;
      }),
    ),
  );
  const all = reported.flat();
  const votesFor = (one: Accounts): number =>
    all.filter((other) => isDeepStrictEqual(one, other)).length;
  return all.toSorted((a, b) => compareAccounts(a, b) || votesFor(a) - votesFor(b)).at(-1);
}

/**
 * Those that the leader last recorded on Kubernetes. Without authentication, they may be those of a
 * new cluster, and must not open the data of the one that it replaced.
 * @throws KubernetesError; Error if the record is corrupt
 */
export async function recordedAccounts(
  api: KubernetesApi,
  { namespace, name }: ObjectName,
): Promise<Accounts | undefined> {
  const progress = await new ProgressStore(api, { namespace, statefulSet: name }).read();
  return progress?.accounts?.isEnabled === true ? progress.accounts : undefined;
}

/** @throws Error if the restore would undo a change of access that was made after its plan */
export async function requireSameAccounts(
  participants: readonly Participant[],
  planned: Accounts | undefined,
): Promise<void> {
  if (isDeepStrictEqual(await currentAccounts(participants), planned)) return;
  throw new Error(
    'a user, a role or authentication itself was changed after the restore was planned. Run the restore again',
  );
}

/**
 * For members that do not report their accounts. One that does not report this either may have it.
 * @throws BackupError Source; the errors of the client
 */
export async function isAuthEnabled(access: ClusterAccess): Promise<boolean> {
  using client = openClient(access);
  return (await originOf(client, mostCurrent(await surveyMembers(client))))?.isAuthEnabled ?? true;
}

/**
 * Whether the running cluster's access is the one to keep. A cluster without authentication says
 * nothing about who may read the data of another, such as the one that it replaced.
 */
export async function decidesAccess(
  current: Accounts,
  access: ClusterAccess,
  { catalog, point: { backup } }: Pick<Restore, 'catalog' | 'point'>,
): Promise<boolean> {
  if (current.isEnabled) return true;
  if (!isOwnedBy(backup, access)) return false;
  // Damaged data cannot be compared. The destination then decides, which is never more open.
  const running = await identifyCluster(access, catalog).catch(() => undefined);
  if (running === undefined) return false;
  const lineages = new Lineages(catalog, access, running.identity);
  return lineages.lineageOf(lineages.running!).some(({ id }) => id === instanceOf(backup));
}
