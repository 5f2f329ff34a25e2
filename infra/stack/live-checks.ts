// Checks the configuration against the Kubernetes cluster, so that a mismatch fails the preview.
// Pulumi's provider cannot list objects, so this uses kubectl. Without kubectl or the permission,
// the update itself fails on the mismatch.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import * as pulumi from '@pulumi/pulumi';
import { architectureIn } from '../../images/architecture.ts';
import type { ClusterArgs } from '../components/args.ts';
import { clientEntries } from '../../node/src/operations/cluster-config/clients.ts';
import { claimSizeWarnings } from '../../node/src/operations/cluster-config/store.ts';
import { restartWarnings } from '../../node/src/operations/cluster-config/tls.ts';
import {
  rotationKindText,
  usedGeneration,
  usedGenerationText,
  type ObjectMeta,
} from '../../node/src/operations/kubernetes/index.ts';
import type { StackSettings } from './keys.ts';
import { kubeconfigFiles } from '../components/workarounds/kubeconfig.ts';

/** The words that `kubectl get` prints, or undefined if it fails. */
async function get({ context }: StackSettings, ...args: string[]): Promise<string[] | undefined> {
  if (kubeconfigFiles(process.env).length === 0) return undefined;
  const all = [`--context=${context}`, 'get', ...args];
  return promisify(execFile)('kubectl', all, { timeout: 60_000 }).then(
    ({ stdout }) => stdout.match(/\S+/g) ?? [],
    () => undefined,
  );
}

/** @throws pulumi.RunError if the namespace of a client does not exist */
export async function checkClientNamespaces(settings: StackSettings): Promise<void> {
  for (const [name, { namespace }] of clientEntries(settings.config)) {
    if (namespace === '' || namespace === settings.namespace) continue;
    const found = await get(settings, 'namespace', namespace, '--ignore-not-found', '-o=name');
    if (found?.length === 0)
      throw new pulumi.RunError(
        `binnacle:clients.${name}.namespace: the namespace ${namespace} does not exist; create it first`,
      );
  }
}

/** Warns of claims of another size, such as those that Bitnami's chart has left. */
export async function compareClaims(settings: StackSettings): Promise<void> {
  const { name, members, storage } = settings.config;
  const words = await get(
    settings,
    'persistentvolumeclaims',
    ...Array.from({ length: members }, (_, ordinal) => `data-${name}-${ordinal}`),
    `--namespace=${settings.namespace}`,
    '--ignore-not-found',
    '--no-headers',
    '-o=custom-columns=NAME:.metadata.name,SIZE:.spec.resources.requests.storage',
  );
  const claims: Record<string, string> = {};
  for (const [, claim = '', size = ''] of (words ?? []).join(' ').matchAll(/(\S+) (\S+)/g))
    claims[claim] = size;
  for (const text of claimSizeWarnings(storage, claims)) void pulumi.log.warn(text);
}

/** Says, in the preview too, what a change of the CA means for clients. */
export async function announceRotation(settings: StackSettings): Promise<void> {
  const { name, tls } = settings.config;
  const read = (suffix: string, path: string) =>
    get(
      settings,
      `configmap/${name}-${suffix}`,
      `--namespace=${settings.namespace}`,
      `-o=jsonpath={${path}}`,
    ).then((words) => words?.join(' '));
  const kitJson = (await read('config', '.data.kit\\.json')) ?? '';
  for (const text of restartWarnings(kitJson, tls)) void pulumi.log.warn(text);
  const isRaised = tls.caGeneration > Number(/"caGeneration":(\d+)/.exec(kitJson)?.[1]);
  if (!isRaised) return;
  const metadata = JSON.parse((await read('tls', '.metadata')) ?? '{}') as ObjectMeta;
  const { used } = usedGeneration({ metadata }, 'tls.caGeneration');
  if (tls.caGeneration <= used) void pulumi.log.warn(usedGenerationText('tls.caGeneration', used));
  else if (tls.mode === 'mutual')
    void pulumi.log.info(`tls.caGeneration: ${rotationKindText(tls.oldCaIdleMinutes)}`);
}

/**
 * The platform to build for: build.platform, or that of the nodes. Empty if neither is known.
 * @throws pulumi.RunError if the members could be scheduled on a node that cannot run it
 */
export async function platformOfNodes(settings: StackSettings): Promise<string> {
  const { platform } = settings.build;
  const labels = Object.entries(settings.config.placement.nodeSelector);
  const selector = `--selector=${labels.map((label) => label.join('=')).join()}`;
  const field = '-o=jsonpath={.items[*].status.nodeInfo.architecture}';
  const [first, ...others] = new Set((await get(settings, 'nodes', selector, field))?.sort());
  if (first === undefined && platform === '' && settings.build.registry !== '')
    void pulumi.log.warn(
      "kubectl cannot list the nodes, so the image is built for this machine's architecture. Set build.platform, so that it is the same for everyone.",
    );
  if (first === undefined) return platform;
  if (others.length > 0)
    throw new pulumi.RunError(
      `The image is built for one architecture, but the nodes are ${[first, ...others].join(' and ')}. Select one: pulumi config set --path 'placement.nodeSelector["kubernetes.io/arch"]' ${architectureIn(platform) ?? first}`,
    );
  if (platform !== '' && architectureIn(platform) !== first)
    throw new pulumi.RunError(
      `binnacle:build.platform: is ${platform}, but the nodes' architecture is ${first}, so they cannot run the image. Set it to linux/${first}, or remove it.`,
    );
  return `linux/${first}`;
}

/** The API groups from which the chart also recognizes them (templates/_placement.tpl). */
const PLATFORMS = [
  ['openshift', 'security.openshift.io/v1'],
  ['gke-autopilot', 'auto.gke.io/v1'],
] as const;

/** The value for `platform: auto`, if the Kubernetes cluster needs different pods. */
export async function detectedPlatform(
  settings: StackSettings,
): Promise<Pick<ClusterArgs, 'platform'>> {
  if (settings.config.platform !== 'auto') return {};
  const groups = (await get(settings, '--raw=/apis'))?.join() ?? '';
  const [platform] = PLATFORMS.find(([, group]) => groups.includes(`"${group}"`)) ?? [];
  if (platform === undefined) return {};
  void pulumi.log.warn(
    `kubectl reports the platform ${platform}. Run \`pulumi config set platform ${platform}\`, so that an update without kubectl deploys the same pods.`,
  );
  return { platform };
}
