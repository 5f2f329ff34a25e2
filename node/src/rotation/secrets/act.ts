// Executes one planned action by writing one object, or the policy and its copy. An object that
// changed after it was read is not overwritten; the reconciler plans again instead.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  bundleOf,
  createAuthority,
  issueLeaf,
  issueLink,
  readAuthority,
  type Pair,
} from '../../pki/index.ts';
import { assert, present } from '../../base/index.ts';
import { CA_ORGANIZATION, writeAuthority, type AuthorityState } from '../authority-state.ts';
import { withLinks } from '../certificates.ts';
import { authoritySecret, caCopySecret, secretNames, wantedLeaves, type Role } from '../names.ts';
import { podName, recordConfigMap } from '../../kubernetes/object-names.ts';
import {
  GENERATION,
  LINKS_KEY,
  REINSTATE,
  SERIAL,
  WRITTEN_AT,
  policyData,
  type Snapshot,
} from './observe.ts';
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
import type { Action, NewLeaf } from '../step.ts';
import type { Trust } from '../trust.ts';

export interface ActionContext {
  readonly api: ObjectApi;
  readonly kit: KitFile;
  readonly snapshot: Snapshot;
  readonly now: Date;
  /** Further entries to write with the policy. */
  readonly withPolicy?: Texts;
}

type Texts = Readonly<Record<string, string>>;

/** @throws KubernetesError (Conflict, AlreadyExists) if another run wrote first */
export async function act(context: ActionContext, action: Action): Promise<void> {
  const { authority, caCopy, policy, trust } = context.snapshot.observed;
  if ('trust' in action)
    return savePolicy(context, present(policy, 'trust is stored with the policy'), action.trust);
  switch (action.kind) {
    case 'create-authority': {
      const current = await newAuthority(context, 1);
      return saveAuthority(context, { number: 1, generation: action.generation, current });
    }
    case 'create-next-authority': {
      const { current, number, generation, isAutomatic } = action;
      const next = { pair: await newAuthority(context, number + 1), generation };
      const before = authority?.generation ?? generation;
      return saveAuthority(context, { number, generation: before, current, next, isAutomatic });
    }
    case 'switch-authority': {
      const { number, next, isAutomatic } = present(authority, 'the plan requires the CA Secret');
      const { pair, generation } = present(next, 'the next CA exists');
      return saveAuthority(context, { number: number + 1, generation, current: pair, isAutomatic });
    }
    case 'copy-ca':
      return saveCaCopy(context, action.pair, caCopy.links);
    case 'link-ca': {
      const link = await issueLink(await readAuthority(action.signer), action.ca, context.now);
      return saveCaCopy(context, action.signer, link + bundleOf(action.earlier));
    }
    case 'request-reissue':
      return requestReissue(context.api, context.snapshot.secrets.get(action.secret));
    case 'write-leaf': {
      // A rollback lowers tls.caGeneration. Keep the highest value, so that raising the setting to
      // that value again does not rotate twice.
      const generation = Math.max(
        context.kit.tls.certificateGeneration,
        context.snapshot.observed.leaves[action.role]?.generation ?? 1,
      );
      const pair = await pairOf(context, action.role, action.leaf);
      return saveLeaf(context, { ...action, pair }, { [GENERATION]: `${generation}` });
    }
    case 'write-bundle':
      return saveLeaf(context, action);
    case 'set-policy':
      if (action.from === undefined) await holdForRestore(context);
      return savePolicy(context, action.policy, trust);
    default:
      assert(false, `${action.kind} is not an executable action`);
  }
}

/** @throws KubernetesError (Conflict) if cert-manager has already replaced the Secret */
export async function requestReissue(api: ObjectApi, secret: Secret | undefined): Promise<void> {
  if (secret === undefined) return;
  const { namespace = '', name = '', uid } = secret.metadata;
  await api.delete(SECRETS, { namespace, name }, uid === undefined ? {} : { uid });
}

async function pairOf({ kit, now }: ActionContext, role: Role, leaf: NewLeaf): Promise<Pair> {
  if ('pair' in leaf) return leaf.pair;
  return issueLeaf(await readAuthority(leaf.signer), wantedLeaves(kit)[role], now);
}

function newAuthority({ kit, now }: ActionContext, number: number): Promise<Pair> {
  const lifetimeDays = kit.tls.caLifetimeDays;
  return createAuthority(`CN=${kit.name} CA ${number}, ${CA_ORGANIZATION}`, { lifetimeDays, now });
}

const saveAuthority = (context: ActionContext, state: AuthorityState): Promise<void> =>
  saveSecret(context, authoritySecret(context.kit), writeAuthority(state));

function saveCaCopy(context: ActionContext, ca: Pair, links: string): Promise<void> {
  const texts = { 'tls.crt': ca.certificate, 'tls.key': ca.key, [LINKS_KEY]: links };
  return saveSecret(context, caCopySecret(context.kit), texts);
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

async function saveLeaf(
  context: ActionContext,
  { role, pair, links, bundle }: Omit<Extract<Action, { kind: 'write-bundle' }>, 'kind'>,
  marks: Texts = {},
): Promise<void> {
  const { api, kit, snapshot, now } = context;
  const texts = {
    'tls.crt': withLinks(pair.certificate, links),
    'tls.key': pair.key,
    'ca.crt': bundle,
  };
  const { serial } = snapshot.observed.trust;
  const annotations = { ...marks, [SERIAL]: `${serial}`, [WRITTEN_AT]: now.toISOString() };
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

export function base64(texts: Readonly<Record<string, string>>): Record<string, string> {
  const entries = Object.entries(texts);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
}
