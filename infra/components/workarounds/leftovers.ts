// Pulumi records an object only when it is ready. After a killed update, the next one would try to
// create the object again, and fail with "already exists".
//
// Each object is marked with the UID of the members' ServiceAccount, which only this stack has in
// its state. When Pulumi is about to create an object that exists with that mark, a hook removes it
// first.
import { randomUUID } from 'node:crypto';
import type k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import type { Kubectl } from '../../../node/src/tools/kubectl/kubectl.ts';
import type { Metadata } from '../../objects/manifest.ts';
import { withKubectl } from './connection.ts';
import { STORAGE_LABEL } from './existing.ts';
import { isPlugin } from './host.ts';
import { knownValue } from './known-value.ts';

const OWNER = 'binnacle.dev/owner';
const INSTANCE = 'app.kubernetes.io/instance';

interface Wanted {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata;
}

/** The number of hooks in each deployment, where their names must be unique. */
const hookCounts = new WeakMap<object, number>();

/**
 * The `hooks` option for the cluster's resources.
 * @param account returns the members' ServiceAccount, whose provider the hook follows
 */
export function leftoverHooks(account: () => pulumi.Resource): pulumi.CustomResourceOptions {
  const monitor = pulumi.runtime.getMonitor();
  if (monitor === undefined || pulumi.runtime.getEngine() === undefined) return {};
  const number = (hookCounts.get(monitor) ?? 0) + 1;
  hookCounts.set(monitor, number);
  // An update can run several plugins, which share no counter. The name may change, because the
  // engine looks up only the delete hooks of a state.
  const id = isPlugin() ? randomUUID() : number;
  const hook = new pulumi.ResourceHook(`binnacle-leftovers-${id}`, async ({ newInputs }) => {
    // Without the wrappers of secrets.
    const wanted = (await knownValue(pulumi.output(newInputs))) as Wanted;
    const remove = (kubectl: Kubectl) => removeLeftover(kubectl, wanted);
    // The provider reports an object that is still there.
    await withKubectl(account(), wanted.metadata.namespace, remove).catch(() => undefined);
  });
  return { hooks: { beforeCreate: [hook] } };
}

/** A transformation that adds the mark and the hooks. */
export function ownedBy(
  account: k8s.core.v1.ServiceAccount,
  hooks: pulumi.CustomResourceOptions,
): pulumi.ResourceTransformation {
  const identity = knownValue(pulumi.all([account.metadata.name, account.metadata.uid]));
  return ({ type, props, opts }) => {
    // The backup volume is never removed, and has an adopting provider instead.
    if (!type.startsWith('kubernetes:') || opts.retainOnDelete === true) return undefined;
    const metadata = (props['metadata'] as pulumi.Output<Metadata>).apply(async (own) => {
      const [name, uid] = (await identity) ?? [];
      if (uid === undefined || typeof own.annotations !== 'object') return own;
      const marked = { ...own, annotations: { ...own.annotations, [OWNER]: uid } };
      // The names of these objects change with the settings, so a later update may never meet them.
      // Kubernetes deletes them with the account.
      const isNamedByHash =
        type.endsWith(':Job') || own.labels['app.kubernetes.io/component'] === 'rollout';
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ServiceAccount', name, uid }];
      return isNamedByHash ? { ...marked, ownerReferences } : marked;
    });
    return { props: { ...props, metadata }, opts: { ...opts, ...hooks } };
  };
}

async function removeLeftover(kubectl: Kubectl, wanted: Wanted): Promise<void> {
  const { apiVersion, kind, metadata } = wanted;
  const resource = [kind, ...apiVersion.split('/').slice(0, -1)].join('.');
  const live = await kubectl.get<{ metadata: Partial<Metadata> }>(resource, metadata.name);
  if (live === undefined) return;
  const owner = metadata.annotations?.[OWNER];
  const isOwn =
    owner === undefined
      ? await isUnusedAccount(kubectl, live.metadata)
      : live.metadata.annotations?.[OWNER] === owner;
  if (!isOwn) return;
  await pulumi.log.info(`recreating ${kind} ${metadata.name}, which an interrupted update left`);
  // The members keep running, and the new StatefulSet adopts them.
  const cascade = kind === 'StatefulSet' ? 'orphan' : 'background';
  await kubectl.run(['delete', resource, metadata.name, `--cascade=${cascade}`, '--timeout=5m']);
}

/**
 * The account is created first, so it has no mark. It is a leftover if its cluster has nothing else
 * yet.
 */
async function isUnusedAccount(
  kubectl: Kubectl,
  { labels = {} }: Partial<Metadata>,
): Promise<boolean> {
  if (labels[STORAGE_LABEL] === undefined) return false;
  const kinds = 'jobs,roles,statefulsets';
  return (await kubectl.list(kinds, `${INSTANCE}=${labels[INSTANCE]}`)).length === 0;
}
