// Releases running pods from their StatefulSet, and gives them the labels of another one, which then
// adopts them. The two sets of labels have the same keys, so a pod cannot have both. Selectors
// therefore use a temporary label while the pods change. Every step can be repeated.
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { withoutUserOwnership } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from '../kubectl/index.ts';
import { valueAt } from './findings.ts';
import { waitUntil, type Takeover } from './context.ts';
import type { Labels, MemberSet } from './etcd-pod.ts';
import { readClaims, readPods } from './installation.ts';
import {
  SELECTING_KINDS,
  isFor,
  matches,
  replacing,
  type LabelSelector,
  type SelectingObject,
} from './selectors.ts';

const TEMPORARY_LABEL = 'binnacle.dev/takeover';
/**
 * Controllers and network plugins watch pods and selectors separately, and report no progress. This
 * pause lets each of them see one change before the next.
 */
const SETTLE_MS = 2_000;

export interface Relabeling {
  readonly members: number;
  readonly from: Labels;
  readonly to: Labels;
}

export async function relabel(takeover: Takeover, { members, from, to }: Relabeling) {
  const { name, kubectl, screen } = takeover;
  const set = await kubectl.get<MemberSet>('statefulset', name);
  if (isDeepStrictEqual(set?.spec.selector.matchLabels, from)) {
    await retainClaims(takeover);
    await kubectl.run(['delete', 'statefulset', name, '--cascade=orphan']);
    screen.line(`Deleted StatefulSet ${name}. Its pods keep running.`);
  }
  const pods = (await readPods(kubectl, name, members)).flatMap((pod) => pod?.metadata ?? []);
  const label = async (labels: Readonly<Record<string, string | null>>): Promise<void> => {
    const patch = JSON.stringify({ metadata: { labels } });
    await kubectl.run(['patch', 'pods', ...pods.map((pod) => `${pod.name}`), '--patch', patch]);
    await sleep(SETTLE_MS);
  };
  const temporary = { [TEMPORARY_LABEL]: name };
  if (pods.some(({ labels }) => !matches(to, labels))) {
    await label(temporary);
    await replaceSelectors(kubectl, (selector) => isFor(selector, from), temporary);
    await label(to);
  } else if (!pods.some(({ labels }) => matches(temporary, labels))) return;
  await replaceSelectors(
    kubectl,
    ({ matchLabels }) => isDeepStrictEqual(matchLabels, temporary),
    to,
  );
  await label({ [TEMPORARY_LABEL]: null });
  screen.line('Changed the labels of the pods, and the selectors that refer to them.');
}

/** With `whenDeleted: Delete`, the StatefulSet owns the claims, and its controller keeps it so. */
async function retainClaims({ name, kubectl, screen }: Takeover): Promise<void> {
  const owned = async () =>
    (await readClaims(kubectl, name)).filter(({ metadata }) => metadata.ownerReferences?.length);
  const set = await kubectl.get<MemberSet>('statefulset', name);
  const policy = valueAt(set, ['spec', 'persistentVolumeClaimRetentionPolicy']) ?? {};
  if (!Object.values(policy).includes('Delete')) return;
  const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Retain', whenScaled: 'Retain' };
  const patch = JSON.stringify({ spec: { persistentVolumeClaimRetentionPolicy } });
  await kubectl.run(['patch', 'statefulset', name, '--patch', patch]);
  await waitUntil(screen, async () => {
    const [claim] = await owned();
    return claim && `claim ${claim.metadata.name} would still be deleted with its owner`;
  });
}

async function replaceSelectors(
  kubectl: Kubectl,
  isChosen: (selector: LabelSelector) => boolean,
  selector: Labels,
): Promise<void> {
  for (const object of await kubectl.list<SelectingObject>(SELECTING_KINDS, '')) {
    const operations = replacing(object, isChosen, selector);
    if (operations.length === 0) continue;
    const target = [`${object.kind}`, `${object.metadata.name}`];
    const patch = (body: object[]): Promise<string> =>
      kubectl.run([
        'patch',
        ...target,
        '--type=json',
        '--output=json',
        '--show-managed-fields',
        `--patch=${JSON.stringify(body)}`,
      ]);
    const patched = JSON.parse(await patch(operations)) as SelectingObject; // as the API returns it
    // Helm 4 rejects an upgrade that changes a field which another manager owns. The version is not
    // tested, because the status of a PodDisruptionBudget changes with its selector.
    const managedFields = withoutUserOwnership(patched);
    if (managedFields !== undefined)
      await patch([{ op: 'replace', path: '/metadata/managedFields', value: managedFields }]);
  }
  await sleep(SETTLE_MS);
}
