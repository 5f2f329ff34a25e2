// The Kubernetes cluster and namespace to deploy to. Either may have to be created first.
import { Problem } from '../../node/src/terminal/problem.ts';
import { contextProblem } from '../components/workarounds/kubeconfig.ts';
import type { Arguments } from './arguments.ts';
import {
  HOW_TO_GET_KIND,
  createKindCluster,
  hasKind,
  kindNodes,
  stoppedNodesText,
  type KindNode,
} from './kind.ts';
import { Kubectl, isInstalled } from '../../node/src/kubectl/kubectl.ts';
import { kitCommand } from './next.ts';
import type { Screen } from '../../node/src/kubectl/screen.ts';
import type { Settings } from './settings.ts';

export interface Place {
  readonly kubectl: Kubectl;
  /** `in namespace default of context kind-binnacle` */
  readonly text: string;
  /** Whether the Kubernetes cluster exists and is reachable. */
  readonly exists: boolean;
  readonly isNewKind: boolean;
  /** The kind nodes. Empty for other clusters. */
  readonly nodes: readonly KindNode[];
}

/** Installation instructions for kind, if it is needed and missing. */
export const missingFor = ({ target }: Arguments): string | undefined =>
  target === 'kind' && !hasKind() ? HOW_TO_GET_KIND : undefined;

export function kubectlOf({ target }: Arguments, { context, build, namespace }: Settings): Kubectl {
  const isDefault = target === 'kind' && context === '';
  return new Kubectl(isDefault ? `kind-${build.kindCluster}` : context, namespace);
}

/**
 * @param mayBeAbsent the command only prints a plan, which is useful even if the cluster is
 * unreachable
 */
export async function placeOf(
  args: Arguments,
  settings: Settings,
  mayBeAbsent: boolean,
): Promise<Place> {
  const { build, namespace } = settings;
  const kubectl = kubectlOf(args, settings);
  const where = kubectl.context === '' ? 'the current context' : `context ${kubectl.context}`;
  const text = `in namespace ${namespace} of ${where}`;
  const usesKind = args.target === 'kind' || build.enabled;
  const nodes = usesKind && hasKind() ? await kindNodes(build.kindCluster) : [];
  const isNewKind = args.target === 'kind' && nodes.length === 0;
  const absent = { kubectl, text, exists: false, isNewKind, nodes };
  if (isNewKind) return absent;
  const reason = isInstalled('kubectl') ? await kubectl.unreachable() : 'kubectl is not on PATH';
  if (reason === undefined) return { ...absent, exists: true };
  if (!mayBeAbsent) throw new Problem(unreachableText(reason, kubectl, settings, nodes));
  return { ...absent, text: `${text}, which is unreachable (${reason})` };
}

function unreachableText(
  reason: string,
  { context }: Kubectl,
  { build }: Settings,
  nodes: readonly KindNode[],
): string {
  const head = 'The Kubernetes cluster is unreachable:';
  const stopped = stoppedNodesText(nodes);
  if (stopped !== undefined) return `${head} ${stopped}`;
  const cause = contextProblem(context, process.env) ?? reason;
  const fix =
    nodes.length === 0
      ? 'Check `kubectl config get-contexts` and KUBECONFIG, and set `context` in the configuration.'
      : `The kind nodes are running. Restore their context with \`kind export kubeconfig --name ${build.kindCluster}\`; if they have just started, wait a minute.`;
  return `${head} ${cause}\n${fix}`;
}

/**
 * For commands that need a running cluster.
 * @throws Problem explaining why it is unreachable
 */
export async function requirePlace(
  args: Arguments,
  settings: Settings,
  screen: Screen,
): Promise<void> {
  if (missingFor(args) !== undefined) return;
  const { isNewKind, nodes } = await placeOf(args, settings, false);
  if (isNewKind)
    throw new Problem(
      `kind cluster ${settings.build.kindCluster} does not exist. Create it with: ${kitCommand(args, 'up')}`,
    );
  const stopped = stoppedNodesText(nodes);
  if (stopped !== undefined) screen.line(`note: ${stopped}`);
}

/** Creates the kind cluster and the namespace if they are missing. */
export async function prepare(
  { kubectl, isNewKind }: Place,
  { build }: Settings,
  print: (line: string) => void,
): Promise<void> {
  if (isNewKind) {
    print(`creating kind cluster ${build.kindCluster}; this takes a minute or two`);
    await createKindCluster(build.kindCluster, build.kindWorkers);
    // kind waits only for the control plane. Members scheduled before all workers are ready would
    // share a node permanently.
    await kubectl.run(['wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=180s']);
  }
  if (!(await kubectl.hasNamespace())) {
    await kubectl.run(['create', 'namespace', kubectl.namespace]);
    print(`namespace ${kubectl.namespace} created`);
  }
}
