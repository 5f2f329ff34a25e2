// A restore of selected keys: compares them with the running cluster, and writes them back as
// transactions.
import { surveyMembers } from '../../backup/index.ts';
import { openClient } from '../../cluster-access/index.ts';
import { bytesFromLatin1, printable } from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import { planSafetySpace } from '../in-place/safety-space.ts';
import type { PointChoice, RestorePoint } from '../point-in-time/restore-point.ts';
import { withStateAt } from '../point-in-time/restored-state.ts';
import type { Outcome, PrefixTarget, Restore, Stopped } from '../request.ts';
import { isActive, pointBeforeDeletion } from './before-deletion.ts';
import { rewriteCollected } from './collected.ts';
import { differenceOf, type Difference } from './difference.ts';
import { kubernetesWarnings, rejectHarmful } from './kubernetes-warnings.ts';
import { saveOverwritten } from './safety.ts';
import { kubernetesRoot, namespaceKeys } from './selection.ts';
import { keysToWrite, writeBack } from './write-back.ts';

export async function restorePrefix(
  restore: Restore,
  target: PrefixTarget,
  choice: PointChoice,
): Promise<Outcome> {
  const { source, operator } = restore;
  const { access, selection, policy } = target;
  using client = openClient(access);
  // A replay can take minutes, so fail first if the cluster is unreachable.
  const members = await surveyMembers(client);
  const { undoneKeys } = target;
  const point = undoneKeys
    ? restore.point
    : await pointFor(restore, choice, client, namespaceKeys(selection));
  const databaseBytes = Math.max(...members.map(({ status }) => status.dbSize));
  const maySave = target.takesSafetyBackup && policy.onConflict !== 'keep';
  const space = await planSafetySpace({ ...restore, point }, target, maySave ? databaseBytes : 0);
  return await withStateAt(source, point, async (past): Promise<Outcome> => {
    const all = await differenceOf(past, client, selection);
    const difference = { ...all, keys: all.keys.filter(({ key }) => undoneKeys?.has(key) ?? true) };
    const writes = keysToWrite(difference.keys, policy);
    const saves = maySave && writes.some(({ change }) => change !== 'deleted');
    const found = await kubernetesWarnings(past, client, selection, writes);
    const warnings = [...point.warnings, ...found, ...(saves ? space.warnings : [])];
    const warned = { ...restore, point: { ...point, warnings } };
    const safety = saves ? source.destination.label : undefined;
    const stopped = await reviewPlan(warned, target, { difference, safety }, found);
    if (stopped !== undefined) return stopped;
    if (saves) {
      const name = await saveOverwritten(restore, target, { client, space }, writes);
      operator.note(`the current values are saved in ${name}`);
    }
    const report = await writeBack(past, client, difference.keys, {
      ...policy,
      onProgress: (done, total) => operator.onKeysWritten(done, total),
    });
    const written = writes.filter(({ key }) => !report.skipped.includes(key));
    const collected = await rewriteCollected(client, written, (keys) =>
      writeBack(past, client, keys, policy),
    );
    if (collected.length > 0)
      throw new Error(
        `${report.written} keys were restored, but Kubernetes keeps deleting these, probably because their owners are missing: ${printable(collected.join(', '))}. Add the owners with --prefix, and run the command again`,
      );
    return { kind: 'prefix', point: { ...point, revision: past.revision }, report, policy };
  });
}

/** The latest point is of no use for a namespace that has been deleted. */
async function pointFor(
  { source, point }: Restore,
  choice: PointChoice,
  client: Client,
  namespaces: readonly string[],
): Promise<RestorePoint> {
  if ((choice.name ?? choice.time ?? choice.revision) !== undefined) return point;
  const deleted: string[] = [];
  for (const key of namespaces)
    if (!isActive((await client.get(bytesFromLatin1(key)))?.value)) deleted.push(key);
  return deleted.length === 0 ? point : pointBeforeDeletion(source, choice, point, deleted);
}

/**
 * Shows the plan, and returns undefined to proceed.
 * @throws Error if conflicts need a choice
 */
async function reviewPlan(
  { point, operator, isPlanOnly }: Restore,
  target: PrefixTarget,
  { difference, safety }: { difference: Difference; safety: string | undefined },
  warnings: readonly string[],
): Promise<Stopped | undefined> {
  const conflicts = difference.keys.filter(({ change }) => change !== 'deleted').length;
  const needsChoice = conflicts > 0 && !target.isConflictPolicyChosen;
  const writes = keysToWrite(difference.keys, target.policy);
  // Such a key may be a lock or a revoked session. The lease of an Event only limits its age.
  const events = `${kubernetesRoot(target.selection)}events/`;
  const expired = writes.filter(
    ({ key, hasExpiredLease }) => hasExpiredLease && !key.startsWith(events),
  );
  const needsLeaseChoice = expired.length > 0 && !target.isLeasePolicyChosen;
  operator.showPlan({
    kind: 'prefix',
    point,
    target,
    difference,
    needsChoice,
    needsLeaseChoice,
    safety,
  });
  if (isPlanOnly) return { kind: 'planned' };
  if (
    difference.keys.length + difference.unchanged + difference.liveLocks === 0 &&
    !target.undoneKeys
  ) {
    throw new Error(
      "nothing was restored: no key matches the selection at that point. Check the selection, or find an earlier point with 'binnacle backup changes'",
    );
  }
  if (needsChoice) {
    throw new Error(
      `nothing was restored: ${conflicts} ${conflicts === 1 ? 'key' : 'keys'} changed since that point. Choose --on-conflict=keep, overwrite or exact`,
    );
  }
  if (needsLeaseChoice) {
    throw new Error(
      `nothing was restored: the lease of ${printable(expired[0]!.key)} no longer exists, so the key may be a lock or a registration whose owner is gone. Choose --expired-leases=skip, regrant or detach`,
    );
  }
  if (writes.length === 0) return { kind: 'nothing-to-restore' };
  if (!target.isForced) rejectHarmful(warnings);
  return (await operator.confirm(target.access.name)) ? undefined : { kind: 'declined' };
}
