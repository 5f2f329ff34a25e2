// Writes one client's Secret in its namespace.
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  WRITTEN_AT,
  annotated,
  base64,
  observe,
  textsOf,
  writtenAt,
} from '../../rotation/index.ts';
import {
  RBAC_ROLES,
  SECRETS,
  clientRoleName,
  isKubernetesError,
  runTimeMetadata,
  type KitClient,
  type ObjectName,
  type Secret,
  type ObjectApi,
  type ApplyingApi,
} from '../../kubernetes/index.ts';
import { queryAll, type QueryMember } from '../pods.ts';
import { updateMetadata } from '../relabel.ts';
import { problemText, type Problem } from './accounts.ts';
import { requestCertificate } from './cert-manager.ts';
import { ClientProblem, contentsOf, type Contents, type SecretTarget } from './secret-contents.ts';

const OWNER = 'binnacle.dev/client';
const FOLLOWS = 'binnacle.dev/issued-with';

export interface SecretsResult {
  readonly written: string[];
  readonly problems: Problem[];
  readonly awaited: string[];
  writtenMs: number;
}

/** @throws KubernetesError if the API server is unavailable, or another run wrote a Secret first */
export async function writeSecrets(
  { api, query }: { readonly api: ApplyingApi; readonly query?: QueryMember },
  kit: KitFile,
  targets: readonly SecretTarget[],
  now: Date,
): Promise<SecretsResult> {
  const result: SecretsResult = { written: [], problems: [], awaited: [], writtenMs: 0 };
  const attempt = async ({ client }: SecretTarget, work: () => Promise<unknown>) => {
    try {
      await work();
    } catch (error) {
      result.problems.push(problemFrom(kit, client, error));
    }
  };
  // The Secrets are read before the CA. A write of stale contents then fails with a conflict,
  // instead of replacing newer contents.
  const found = new Map<SecretTarget, Secret | undefined>();
  for (const target of targets)
    await attempt(target, async () => found.set(target, await ownSecret(api, kit, target.client)));
  if (found.size === 0) return result;
  const { observed } = await observe(api, kit, now);
  const { policy } = observed;
  if (policy === undefined) return result;
  const reports = query ? (await queryAll(api, kit, observed.replicas, query)).values() : [];
  const loaded = [...reports].flatMap((one) => (typeof one === 'string' ? [] : (one.policy ?? [])));
  // The Secrets are written concurrently, because a webhook that is down can delay each write for
  // 30 seconds.
  const writes = [...found].map(([target, before]) =>
    attempt(target, async () => {
      const held = textsOf(before);
      const follows = before?.metadata.annotations?.[FOLLOWS] ?? '';
      const input = { ...target, kit, policy, loaded, observed, held, follows, now };
      const contents = await contentsOf({
        ...input,
        request: (pair, wanted) => requestCertificate(api, input, pair, wanted),
      });
      if (contents.problem !== undefined)
        result.problems.push(problemFrom(kit, target.client, contents.problem));
      if (contents.awaited !== undefined) {
        const problem = { client: target.client.name, message: contents.awaited };
        result.problems.push(problem);
        result.awaited.push(problemText(problem));
      }
      const isSame = isDeepStrictEqual(contents.texts, held);
      if (!isSame) await save(api, kit, target.client, before, contents, now);
      else if (before && kit.common) await updateMetadata(api, kit, SECRETS, before);
      const at = isSame ? writtenAt(before) : now;
      result.writtenMs = Math.max(result.writtenMs, at?.getTime() ?? 0);
      if (isSame) return;
      const { namespace, name } = placeOf(kit, target.client);
      const reason = contents.reason ?? changedKeys(held, contents.texts);
      result.written.push(`wrote Secret ${namespace}/${name} (${reason})`);
    }),
  );
  await Promise.allSettled(writes);
  await Promise.all(writes);
  const problems = result.problems.sort((a, b) => (problemText(a) < problemText(b) ? -1 : 1));
  return { ...result, written: result.written.sort(), problems };
}

const placeOf = (kit: KitFile, { namespace, secret }: KitClient): ObjectName => ({
  namespace: namespace || kit.namespace,
  name: secret.name,
});

const ownerOf = (kit: KitFile, client: KitClient): string =>
  `${kit.namespace}/${kit.name}/${client.name}`;

async function ownSecret(
  api: ObjectApi,
  kit: KitFile,
  client: KitClient,
): Promise<Secret | undefined> {
  const place = placeOf(kit, client);
  const secret = await api.find(SECRETS, place);
  if (secret === undefined || secret.metadata.annotations?.[OWNER] === ownerOf(kit, client))
    return secret;
  throw new ClientProblem(
    `Secret ${place.namespace}/${place.name} already exists and does not belong to this client; delete it, or change secret.name`,
  );
}

async function save(
  api: ApplyingApi,
  kit: KitFile,
  client: KitClient,
  before: Secret | undefined,
  { texts, follows }: Contents,
  now: Date,
): Promise<unknown> {
  const data = base64(texts);
  const marks = {
    [OWNER]: ownerOf(kit, client),
    [FOLLOWS]: follows,
    [WRITTEN_AT]: now.toISOString(),
  };
  if (before !== undefined)
    return api.replace(SECRETS, { ...before, metadata: annotated(before, kit, marks), data });
  const place = placeOf(kit, client);
  const name = clientRoleName(kit, client);
  const role = await api.find(RBAC_ROLES, { namespace: place.namespace, name });
  if (role === undefined)
    throw new ClientProblem(
      `Role ${place.namespace}/${name} is missing; apply the configuration again`,
    );
  const { uid } = role.metadata;
  const owner = { apiVersion: `${RBAC_ROLES.group}/v1`, kind: RBAC_ROLES.kind, name, uid };
  const metadata = runTimeMetadata(kit, { ...place, annotations: marks, ownerReferences: [owner] });
  return api.apply(SECRETS, { metadata, type: 'Opaque', data });
}

function changedKeys(before: Record<string, string>, after: Record<string, string>): string {
  if (Object.keys(before).length === 0) return 'new';
  const keys = Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key]);
  return `changed ${keys.sort().join(', ')}`;
}

/** @throws the error, if another run wrote first and the pass must be repeated */
function problemFrom(kit: KitFile, client: KitClient, error: unknown): Problem {
  if (error instanceof ClientProblem)
    return { client: client.name, message: error.message, isLockedOut: error.isLockedOut };
  if (isKubernetesError(error, 'Conflict')) throw error;
  const { namespace, name } = placeOf(kit, client);
  const message = `cannot write Secret ${namespace}/${name}: ${messageOf(error)}. Check that the namespace ${namespace} exists and admits the Secret, then apply the configuration again`;
  return { client: client.name, message };
}
