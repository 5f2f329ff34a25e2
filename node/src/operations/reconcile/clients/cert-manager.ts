// Certificates that cert-manager issues for declared clients. The deployment tool names a client's
// Certificate after its credentialGeneration, but users only move forward. When the two differ, as
// after a rollback, the reconciler adds a copy of that Certificate with the right name.
import { isDeepStrictEqual } from 'node:util';
import type { KitFile } from '../../cluster-config/index.ts';
import type { Pair, WantedLeaf } from '../../../foundation/pki/index.ts';
import {
  anchorsOf,
  chainsTo,
  commonNameOf,
  issuedAtMs,
  leafFingerprint,
  newestIssued,
  nextCas,
  observe,
  requestReissue,
  storedLeaf,
} from '../../rotation/index.ts';
import {
  CERTIFICATES,
  SECRETS,
  issuedSecretName,
  reissuedSecretName,
  runTimeMetadata,
  type KitClient,
  type ApplyingApi,
} from '../../kubernetes/index.ts';
import { clientUser } from '../../../store/server-flags/client-state.ts';
import type { Declaration } from './accounts.ts';
import {
  ClientProblem,
  acceptedCas,
  certificateProblem,
  type ContentsInput,
  type OwnCertificate,
} from './secret-contents.ts';

const ADVICE = 'Check "kubectl describe certificates"';

type Request = Omit<ContentsInput, 'request'>;

export async function declarationOf(
  api: ApplyingApi,
  kit: KitFile,
  now: Date,
): Promise<Declaration> {
  const { clients = [], namespace, tls } = kit;
  if (tls.certManager === undefined || tls.mode !== 'mutual') return { clients };
  const secrets = await Promise.all(
    clients.map(({ name }) =>
      api.find(SECRETS, { namespace, name: reissuedSecretName(kit.name, name) }),
    ),
  );
  const leaves = secrets.flatMap((secret) => storedLeaf(secret) ?? []);
  if (leaves.length === 0) return { clients, issuedUsers: [] };
  const accepted = acceptedCas((await observe(api, kit, now)).observed);
  const usable = leaves.filter(({ pair }) => chainsTo(pair, accepted));
  return { clients, issuedUsers: usable.map(commonNameOf) };
}

/** Keeps `held` until cert-manager has issued a certificate that the members accept. */
export async function requestCertificate(
  api: ApplyingApi,
  request: Request,
  held: Pair | undefined,
  wanted: WantedLeaf,
): Promise<OwnCertificate> {
  const { kit, client, account, successor, observed, follows, now } = request;
  const name = await ensureCertificate(api, kit, client, successor ?? account.user);
  const secret = await api.find(SECRETS, { namespace: kit.namespace, name });
  const issued = storedLeaf(secret);
  const problemWith = (pair: Pair | undefined) => certificateProblem(request, pair, wanted);
  const root = observed.leaves.client;
  const rootCas = root === undefined ? [] : anchorsOf(root.pair, acceptedCas(observed));
  const isCurrent = (pair: Pair) => chainsTo(pair, rootCas);
  const kept = problemWith(held) === undefined ? held : undefined;
  const problem = problemWith(issued?.pair);
  const isNew = issued !== undefined && issued.pair.certificate !== held?.certificate;
  const takes = isNew && problem === undefined && (kept === undefined || isCurrent(issued.pair));
  const own = takes
    ? { pair: issued.pair, follows: leafFingerprint(root), reason: `copied from Secret ${name}` }
    : kept && { pair: kept, follows };
  if (issued !== undefined) {
    // As with the built-in CA, a client's certificate is reissued whenever the root user's is.
    const isSuperseded = !isNew && follows !== leafFingerprint(root);
    const next = nextCas(kit, observed, now);
    const hasOldCa =
      next.length > 0 &&
      !chainsTo(issued.pair, next) &&
      issuedAtMs(issued) <= issuedAtMs(newestIssued(kit, observed));
    // Until the root certificate has the new CA, the old one is the only certificate that works.
    if (root !== undefined && chainsTo(root.pair, next) && (isSuperseded || hasOldCa))
      await requestReissue(api, secret);
  }
  if (own === undefined)
    return {
      pair: held,
      follows,
      problem: new ClientProblem(
        `it has no working certificate: Secret ${name} ${problem}. ${ADVICE}`,
        { isLockedOut: true },
      ),
    };
  if (isCurrent(own.pair)) return own;
  return { ...own, awaited: `its certificate is still from the old CA. ${ADVICE}` };
}

/** @returns the name of the Secret that cert-manager issues for the user */
async function ensureCertificate(
  api: ApplyingApi,
  kit: KitFile,
  client: KitClient,
  user: string,
): Promise<string> {
  const { namespace } = kit;
  const deployed = issuedSecretName(kit.name, client.name);
  if (user === clientUser(client.name, client.credentialGeneration)) return deployed;
  const original = await api.find(CERTIFICATES, { namespace, name: deployed });
  if (original === undefined)
    throw new ClientProblem(`Certificate ${deployed} is missing; apply the configuration again`);
  const name = reissuedSecretName(kit.name, client.name);
  const spec = { ...original.spec, commonName: user, secretName: name };
  const { group, version, kind } = CERTIFICATES;
  const { uid } = original.metadata;
  const ownerReferences = [{ apiVersion: `${group}/${version}`, kind, name: deployed, uid }];
  const before = await api.find(CERTIFICATES, { namespace, name });
  const isRight =
    isDeepStrictEqual(before?.spec, spec) &&
    isDeepStrictEqual(before?.metadata.ownerReferences, ownerReferences);
  const metadata = runTimeMetadata(kit, { namespace, name, ownerReferences });
  if (!isRight) await api.apply(CERTIFICATES, { metadata, spec });
  return name;
}
