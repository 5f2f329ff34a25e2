// The takeover itself. Each step looks at the cluster first, so a second run continues the first.
import type { ConfigMap } from '../../operations/kubernetes/index.ts';
import { Problem } from '../terminal/problem.ts';
import { confirmed } from '../kubectl/index.ts';
import { helmLine, takeoverLine, waitUntil, type Takeover } from './context.ts';
import { writeSecrets } from './credentials.ts';
import { hasContainer, type MemberSet } from './etcd-pod.ts';
import { Members } from './members.ts';
import { planTakeover } from './plan.ts';
import {
  deleteClusterState,
  readRecord,
  recordName,
  writeRecord,
  type TakeoverRecord,
} from './record.ts';
import { relabel } from './relabel.ts';
import { saveRevision } from './release.ts';
import { replaceMembers } from './replace-members.ts';
import { binnacleSelector } from './selectors.ts';
import { upgradeProblem } from './upgrade.ts';
import { valuesPath, writeValues } from './values-file.ts';

export async function takeOver(takeover: Takeover): Promise<void> {
  const { name, kubectl, screen } = takeover;
  const current = await kubectl.get<MemberSet>('statefulset', name);
  // While etcd's StatefulSet exists, a record is from a run that changed nothing or was rolled back.
  const isUntouched = current !== undefined && hasContainer(current.spec.template.spec, 'etcd');
  const resumed = isUntouched ? undefined : await readRecord(takeover);
  if (resumed?.direction === 'back')
    throw new Problem(
      `${name} is returning to etcd. Finish that first: ${takeoverLine(takeover, '--back')}`,
    );
  if (resumed !== undefined) screen.line(`The takeover of ${name} has already started.`);
  if (resumed !== undefined && takeover.isPlanOnly) return;
  const record = resumed ?? (await begin(takeover));
  if (record === undefined) return;

  const { members, etcdSelector } = record;
  await relabel(takeover, { members, from: etcdSelector, to: binnacleSelector(name) });
  if ((await kubectl.get('statefulset', name)) === undefined) {
    await writeValues(takeover, record.values);
    screen.line('\nNow do this in another terminal, and leave this command running:\n');
    printUpgrade(takeover, record);
  }
  await waitUntil(screen, async () => {
    const set = await kubectl.get<MemberSet>('statefulset', name);
    const policy = await kubectl.get<ConfigMap>('configmap', `${name}-tls`);
    return upgradeProblem(record, set, policy);
  });
  const clientSecret = takeover.clientSecret || record.clientSecret;
  await waitUntil(screen, () => replaceMembers({ ...takeover, clientSecret }, record));
  screen.line(`\nAll members of ${name} run Binnacle. To return to etcd:\n`);
  screen.line(`  ${takeoverLine(takeover, '--back')}`);
  screen.line('\nWhen you no longer need to return, finalize the migration:\n');
  screen.line(`  ${kubectl.command} exec ${name}-0 -- binnacle migrate finalize`);
}

/** Resolves with undefined if the user only wants the plan, or declines it. */
async function begin(takeover: Takeover): Promise<TakeoverRecord | undefined> {
  const { name, kubectl, screen } = takeover;
  const { record, secrets, snapshotClaim, lines } = await planTakeover(takeover);
  for (const line of lines) screen.line(line);
  if (takeover.isPlanOnly) {
    screen.line('\nThe API server accepts the new objects. The upgrade will be:\n');
    printUpgrade(takeover, record);
    return undefined;
  }
  if (!(await confirmed(screen, takeover.isConfirmed, name))) return undefined;
  await new Members(takeover).saveSnapshot(`${name}-0`);
  await writeSecrets(kubectl, secrets);
  if (snapshotClaim !== undefined)
    await kubectl.run([
      'annotate',
      '--overwrite',
      'pvc',
      snapshotClaim,
      'helm.sh/resource-policy=keep',
    ]);
  if (record.release !== undefined) await saveRevision(kubectl, record.release, recordName(name));
  await deleteClusterState(takeover);
  await writeRecord(takeover, record);
  return record;
}

function printUpgrade(takeover: Takeover, { release, isDeployedByTool }: TakeoverRecord): void {
  const { screen, chart, valueFiles } = takeover;
  const path = valuesPath(takeover);
  if (release === undefined || isDeployedByTool)
    return screen.line(
      `  Deploy Binnacle's chart in place of etcd's, with the values in ${path} and your image.registry.\n`,
    );
  const { alias } = release;
  const own = alias !== '' && valueFiles.length === 0 ? ['YOUR_VALUES'] : valueFiles;
  const files = [...own, path].flatMap((file) => ['--values', file]);
  const registry = `${alias === '' ? '' : `${alias}.`}image.registry=REGISTRY`;
  const words = ['upgrade', release.name, chart || 'CHART', ...files, '--set', registry];
  screen.line(`  ${helmLine(takeover, words)}\n`);
  const meaning =
    alias === '' ? "Binnacle's chart" : `the parent chart, with Binnacle's chart as ${alias}`;
  screen.line(`${chart === '' ? `CHART is ${meaning}. ` : ''}REGISTRY has Binnacle's image.\n`);
}
