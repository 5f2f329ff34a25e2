// Executes one planned action by writing one object, or the policy and its copy. An object that
// changed after it was read is not overwritten; the reconciler plans again instead.
import type { KitFile } from '../../cluster-config/index.ts';
import { writeAuthority } from '../authority-state.ts';
import type { StoredLeaf } from '../certificates.ts';
import {
  WRITTEN_AT,
  base64,
  caCopyTexts,
  leafEntries,
  policyData,
  type Texts,
} from '../entries.ts';
import { authoritySecret, caCopySecret, secretNames, type Role } from '../names.ts';
import { podName, recordConfigMap } from '../../kubernetes/object-names.ts';
import {
  CONFIG_MAPS,
  SECRETS,
  placeholderRecord,
  recordData,
  runTimeMetadata,
  type KubernetesObject,
  type ObjectMeta,
  type Secret,
  type ObjectApi,
} from '../../kubernetes/index.ts';
import type { Policy } from '../policy.ts';
import type { Action } from '../step.ts';
import type { Trust } from '../trust.ts';
import { writeOf } from '../writes.ts';
import { REINSTATE, type Snapshot } from './observe.ts';

export interface ActionContext {
  readonly api: ObjectApi;
  readonly kit: KitFile;
  readonly snapshot: Snapshot;
  readonly now: Date;
  /** Further entries to write with the policy. */
  readonly withPolicy?: Texts;
}

/** @throws KubernetesError (Conflict, AlreadyExists) if another run wrote first */
export async function act(context: ActionContext, action: Action): Promise<void> {
  const { api, kit, snapshot, now } = context;
  if (action.kind === 'request-reissue')
    return requestReissue(api, snapshot.secrets.get(action.secret));
  if (action.kind === 'set-policy' && action.from === undefined) await holdForRestore(context);

  const write = await writeOf({ kit, observed: snapshot.observed, now }, action);
  switch (write.kind) {
    case 'authority':
      return saveSecret(context, authoritySecret(kit), writeAuthority(write.authority));
    case 'ca-copy':
      return saveSecret(context, caCopySecret(kit), caCopyTexts(write.caCopy));
    case 'leaf':
      return saveLeaf(context, write.role, write.leaf);
    case 'policy':
      return savePolicy(context, write.policy, write.trust);
  }
}

/** @throws KubernetesError (Conflict) if cert-manager has already replaced the Secret */
export async function requestReissue(api: ObjectApi, secret: Secret | undefined): Promise<void> {
  if (secret === undefined) return;
  const { namespace = '', name = '', uid } = secret.metadata;
  await api.delete(SECRETS, { namespace, name }, uid === undefined ? {} : { uid });
}

async function saveSecret(context: ActionContext, name: string, texts: Texts): Promise<void> {
  const { api, kit, snapshot } = context;
  const data = base64(texts);
  const before = snapshot.secrets.get(name);
  if (before !== undefined)
    return void (await api.replace(SECRETS, { ...before, metadata: adopted(before, kit), data }));
  const metadata = metadataOf(kit, name, {});
  await api.create(SECRETS, { metadata, type: 'Opaque', data });
}

async function saveLeaf(context: ActionContext, role: Role, leaf: StoredLeaf): Promise<void> {
  const { api, kit, snapshot } = context;
  const { texts, annotations } = leafEntries(leaf);
  const before = snapshot.secrets.get(secretNames(kit)[role]);
  if (before === undefined) {
    const metadata = metadataOf(kit, secretNames(kit)[role], annotations);
    await api.create(SECRETS, { metadata, type: 'kubernetes.io/tls', data: base64(texts) });
    return;
  }
  const after: Secret = {
    ...before,
    metadata: adopted(before, kit, annotations),
    data: { ...before.data, ...base64(texts) },
  };
  await api.replace(SECRETS, after);
}

/**
 * A Secret that cert-manager used to write gets the release's labels, and must outlive its
 * Certificate.
 */
function adopted({ metadata }: Secret, kit: KitFile, annotations: Texts = {}): ObjectMeta {
  const isOwn = (key: string) => !key.includes('cert-manager.io/');
  const { ownerReferences, ...rest } = metadata;
  const owners = ownerReferences?.filter((owner) => isOwn(JSON.stringify(owner))) ?? [];
  const own = {
    ...rest,
    labels: only(metadata.labels, isOwn),
    annotations: only(metadata.annotations, isOwn),
    ...(owners.length > 0 && { ownerReferences: owners }),
  };
  return annotated({ metadata: own }, kit, annotations);
}

const only = (texts: Texts | undefined, isKept: (key: string) => boolean): Texts =>
  Object.fromEntries(Object.entries(texts ?? {}).filter(([key]) => isKept(key)));

/**
 * Members do not start until the first policy exists, so none can bootstrap an empty cluster before
 * this runs.
 */
async function holdForRestore({ api, kit, now }: ActionContext): Promise<void> {
  if (kit.backup?.waitForRestore !== true) return;
  const name = recordConfigMap(kit);
  const metadata = metadataOf(kit, name, {});
  if ((await api.find(CONFIG_MAPS, { namespace: kit.namespace, name })) !== undefined) return;
  const data = recordData(placeholderRecord(undefined, podName(kit, 0), now));
  await api.create(CONFIG_MAPS, { metadata, data });
}

async function savePolicy(
  { api, kit, snapshot, now, withPolicy }: ActionContext,
  policy: Policy,
  trust: Trust,
): Promise<void> {
  const data = { ...policyData(policy, trust), ...withPolicy };
  const written = { [WRITTEN_AT]: now.toISOString() };
  for (const [name, before] of snapshot.policyMaps) {
    if (before === undefined) {
      await api.create(CONFIG_MAPS, { metadata: metadataOf(kit, name, written), data });
      continue;
    }
    const { annotations, ...rest } = annotated(before, kit, written);
    const metadata = { ...rest, annotations: only(annotations, (key) => key !== REINSTATE) };
    await api.replace(CONFIG_MAPS, { ...before, metadata, data: { ...before.data, ...data } });
  }
}

export const annotated = ({ metadata }: KubernetesObject, kit: KitFile, added: Texts): ObjectMeta =>
  runTimeMetadata(kit, { ...metadata, annotations: { ...metadata.annotations, ...added } });

export const metadataOf = (kit: KitFile, name: string, annotations: Texts): ObjectMeta =>
  runTimeMetadata(kit, { name, namespace: kit.namespace, annotations });
