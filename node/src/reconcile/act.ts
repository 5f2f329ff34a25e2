// Executes one planned action by writing one object, or the policy and its copy. An object that changed after it was read is
// not overwritten; the job plans again instead.
import {
  CONFIG_MAPS,
  SECRETS,
  placeholderRecord,
  recordData,
  runTimeMetadata,
  type KitFile,
  type KubernetesObject,
  type ObjectMeta,
  type Secret,
} from '../kubernetes/index.ts';
import { createAuthority, issueLeaf, readAuthority, type Pair } from '../pki/index.ts';
import { assert, present } from '../base/index.ts';
import { writeAuthority, type AuthorityState } from './authority-state.ts';
import {
  authoritySecret,
  podName,
  recordConfigMap,
  secretNames,
  wantedLeaves,
  type Role,
} from './names.ts';
import { GENERATION, POLICY_KEY, WRITTEN_AT, type Api, type Snapshot } from './objects.ts';
import { writePolicy, type Policy } from './policy.ts';
import { CA_ORGANIZATION } from './retired-cas.ts';
import type { Action } from './step.ts';

export interface ActionContext {
  readonly api: Api;
  readonly kit: KitFile;
  readonly snapshot: Snapshot;
  readonly now: Date;
}

/** @throws KubernetesError (Conflict, AlreadyExists) if another run wrote first */
export async function act(context: ActionContext, action: Action): Promise<void> {
  const { authority } = context.snapshot.observed;
  switch (action.kind) {
    case 'create-authority': {
      const current = await newAuthority(context, 1);
      return saveAuthority(context, { number: 1, generation: action.generation, current });
    }
    case 'begin-rotation': {
      const { generation } = action;
      const before =
        action.adopted === undefined
          ? present(authority, 'a rotation starts from an existing CA')
          : {
              number: authority?.number ?? 1,
              generation: authority?.generation ?? generation,
              current: { certificate: action.adopted, key: '' },
            };
      const pair = await newAuthority(context, before.number + 1);
      const { number, current } = before;
      const next = { pair, generation };
      return saveAuthority(context, { number, generation: before.generation, current, next });
    }
    case 'switch-authority': {
      const { number, current, next } = present(authority, 'the plan requires the CA Secret');
      const { pair, generation } = present(next, 'the next CA exists');
      return saveAuthority(context, {
        number: number + 1,
        generation,
        current: pair,
        previous: current.certificate,
      });
    }
    case 'end-rotation': {
      const {
        number,
        generation,
        current,
        previous = '',
      } = present(authority, 'the plan requires the CA Secret');
      return saveAuthority(context, { number, generation, current, retired: previous });
    }
    case 'write-leaf': {
      const signer = await readAuthority(action.signer);
      const pair = await issueLeaf(signer, wantedLeaves(context.kit)[action.role], context.now);
      // A rollback lowers the setting. Raising it to the same value again must not rotate twice.
      const generation = Math.max(
        context.kit.tls.certificateGeneration ?? 1,
        context.snapshot.observed.leaves[action.role]?.generation ?? 1,
      );
      return saveLeaf(context, action.role, pair, action.bundle, { [GENERATION]: `${generation}` });
    }
    case 'write-bundle':
      return saveLeaf(context, action.role, action.leaf.pair, action.bundle);
    case 'set-policy':
      if (action.from === undefined) await holdForRestore(context);
      return savePolicy(context, action.policy);
    default:
      assert(false, `${action.kind} is not an executable action`);
  }
}

function newAuthority({ kit, now }: ActionContext, number: number): Promise<Pair> {
  const lifetimeDays = kit.tls.caLifetimeDays;
  return createAuthority(`CN=${kit.name} CA ${number}, ${CA_ORGANIZATION}`, { lifetimeDays, now });
}

async function saveAuthority(context: ActionContext, state: AuthorityState): Promise<void> {
  const { api, kit, snapshot } = context;
  const data = base64(writeAuthority(state));
  const before = snapshot.authoritySecret;
  if (before !== undefined) {
    const metadata = annotated(before, kit, {});
    return void (await api.replace(SECRETS, { ...before, metadata, data }));
  }
  const metadata = metadataOf(kit, authoritySecret(kit), {});
  await api.create(SECRETS, { metadata, type: 'Opaque', data });
}

async function saveLeaf(
  context: ActionContext,
  role: Role,
  pair: Pair,
  bundle: string,
  marks: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { api, kit, snapshot, now } = context;
  const texts = { 'tls.crt': pair.certificate, 'tls.key': pair.key, 'ca.crt': bundle };
  const annotations = { ...marks, [WRITTEN_AT]: now.toISOString() };
  const before = snapshot.secrets[role];
  if (before === undefined) {
    const metadata = metadataOf(kit, secretNames(kit)[role], annotations);
    await api.create(SECRETS, { metadata, type: 'kubernetes.io/tls', data: base64(texts) });
    return;
  }
  const after: Secret = {
    ...before,
    metadata: annotated(before, kit, annotations),
    data: { ...before.data, ...base64(texts) },
  };
  await api.replace(SECRETS, after);
}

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
  { api, kit, snapshot, now }: ActionContext,
  policy: Policy,
): Promise<void> {
  const data = { [POLICY_KEY]: writePolicy(policy, snapshot.observed.retiredCas) };
  const annotations = { [WRITTEN_AT]: now.toISOString() };
  for (const [name, before] of snapshot.policyMaps) {
    const metadata = before
      ? annotated(before, kit, annotations)
      : metadataOf(kit, name, annotations);
    if (before === undefined) await api.create(CONFIG_MAPS, { metadata, data });
    else await api.replace(CONFIG_MAPS, { ...before, metadata, data: { ...before.data, ...data } });
  }
}

function annotated(
  { metadata }: KubernetesObject,
  { name }: KitFile,
  annotations: Readonly<Record<string, string>>,
): ObjectMeta {
  const always = runTimeMetadata(name).annotations;
  return { ...metadata, annotations: { ...metadata.annotations, ...always, ...annotations } };
}

export function metadataOf(
  kit: KitFile,
  name: string,
  annotations: Readonly<Record<string, string>>,
) {
  const metadata = { name, namespace: kit.namespace, labels: runTimeMetadata(kit.name).labels };
  return annotated({ metadata }, kit, annotations);
}

export function base64(texts: Readonly<Record<string, string>>): Record<string, string> {
  const entries = Object.entries(texts);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
}
