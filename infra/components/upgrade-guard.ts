// Rejects a rolling update from a release before 0.10.0, as the chart's _upgrade.tpl does.
import * as pulumi from '@pulumi/pulumi';
import { messageOf } from '../../node/src/foundation/base/index.ts';
import type { Kubectl } from '../../node/src/tools/kubectl/kubectl.ts';
import { SPARE_ORDINAL } from '../../node/src/operations/kubernetes/index.ts';
import type { Settings } from './settings/index.ts';
import { withKubectl } from './workarounds/connection.ts';
import { knownValue } from './workarounds/known-value.ts';
import { stopDeployment } from './workarounds/stop.ts';

const UNSUPPORTED = /^0\.[1-9]\.0\b/;
/** Only this release can have left a rollout from an unsupported one unfinished. */
const OLDEST_SUPPORTED = '0.10.0';

interface PodSpec {
  readonly containers?: readonly { readonly name: string; readonly image: string }[];
}

const imageOf = (spec?: PodSpec) =>
  spec?.containers?.find(({ name }) => name === 'binnacle')?.image;

/** A StatefulSet or a pod. */
export interface LiveObject {
  readonly kind: string;
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> };
  readonly spec: PodSpec & {
    readonly replicas?: number;
    readonly volumeClaimTemplates?: readonly unknown[];
    readonly template?: { readonly spec?: PodSpec };
  };
  readonly status?: { readonly replicas?: number };
}

interface Wanted {
  readonly name: string;
  readonly namespace: string;
  readonly stopped: boolean;
}

/**
 * Resolves unless the deployed cluster is too old for this update.
 * @param first returns the cluster's first resource, whose provider kubectl follows
 */
export async function supportedUpgrade(
  settings: Settings,
  first: () => pulumi.Resource,
): Promise<void> {
  const namespace = await knownValue(settings.namespace);
  const isMocked = pulumi.runtime.getEngine() === undefined;
  if (isMocked || namespace === undefined) return;
  const { name, stopped } = settings.config;
  const live = await withKubectl(first(), namespace, (kubectl) => readMembers(kubectl, name)).catch(
    // kubectl is optional, so its failure must not block every update.
    (error: unknown) =>
      void pulumi.log.warn(
        `Cannot check that existing members of ${name} run 0.10.0 or later, which a rolling upgrade requires: ${messageOf(error)}`,
      ),
  );
  const problem = upgradeProblem(live ?? [], { name, namespace, stopped });
  if (problem !== undefined) await stopDeployment(problem);
}

/** Reads the pods by name, because the user who deploys may be unable to list them. */
async function readMembers(kubectl: Kubectl, name: string): Promise<LiveObject[]> {
  const set = await kubectl.get<LiveObject>('statefulset', name);
  if (set === undefined) return [];
  // kubectl throttles itself after ten requests, and a missing pod takes two.
  const { replicas = 0 } = set.spec;
  const length = replicas > 0 && set.status?.replicas === replicas ? replicas : SPARE_ORDINAL;
  const pods = [...Array(length).keys(), SPARE_ORDINAL].map((ordinal) => `${name}-${ordinal}`);
  const text = await kubectl.run(['get', 'pods', ...pods, '--ignore-not-found', '-o=json']);
  return [set, ...(text.trim() === '' ? [] : (JSON.parse(text) as { items: LiveObject[] }).items)];
}

export function upgradeProblem(
  live: readonly LiveObject[],
  { name, namespace, stopped }: Wanted,
): string | undefined {
  const set = live.find(({ kind }) => kind === 'StatefulSet');
  if (set === undefined) return undefined;
  // An image works only with the installer of its release, so the label gives the version of every
  // pod that has the deployed image, whatever the user has tagged it.
  const installer = set.metadata.labels?.['app.kubernetes.io/version'] ?? '';
  const images = live.flatMap(({ spec }) => imageOf(spec) ?? []);
  const leftBehind = images
    .filter((image) => installer === OLDEST_SUPPORTED && image !== imageOf(set.spec.template?.spec))
    .map((image) => image.split('@')[0]!.split(':').at(-1)!);
  const version = [installer, ...leftBehind].flatMap((text) => UNSUPPORTED.exec(text) ?? []).at(-1);
  const isRunning = images.length > 0 || (set.spec.replicas ?? 0) > 0;
  // If the same update started the members, the partition would give them the old pod template.
  if (version === undefined || (!isRunning && stopped)) return undefined;
  const problem = `Cannot upgrade cluster ${name} from ${version}: a rolling upgrade requires 0.10.0 or later. Upgrade to 0.10.0 first, and wait until all members run it.`;
  // Members without volumes lose their data when they stop.
  return (set.spec.volumeClaimTemplates ?? []).length === 0
    ? problem
    : `${problem} Or stop all members for the upgrade: run \`kubectl scale statefulset/${name} -n ${namespace} --replicas=0\`, wait until their pods are gone, upgrade with stopped: true, and then set stopped: false.`;
}
