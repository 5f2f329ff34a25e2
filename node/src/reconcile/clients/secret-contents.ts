// What a client's Secret must contain. It follows the root client's Secret: the same CAs are trusted,
// and its certificate is reissued when that one is, by the same CA. A rotation therefore needs no
// steps of its own for clients.
import { posix } from 'node:path';
import {
  CLIENT_PORT,
  issuedSecretName,
  type KitClient,
  type KitFile,
} from '../../kubernetes/index.ts';
import {
  bundleOf,
  issueLeaf,
  readAuthority,
  reasonToIssue,
  type Pair,
  type WantedLeaf,
} from '../../pki/index.ts';
import { canIssue, chainsTo, problemOf } from '../checks.ts';
import type { Policy } from '../policy.ts';
import { leafFingerprint, readableCertificates, type Observed, type StoredLeaf } from '../step.ts';
import type { Account } from './accounts.ts';

/** etcdctl reads certificates only from files. */
const FILE_VARIABLES = [
  ['ca', 'ETCDCTL_CACERT'],
  ['key', 'ETCDCTL_KEY'],
  ['certificate', 'ETCDCTL_CERT'],
] as const;

/** A problem with one client, which must not stop the others or the cluster's own certificates. */
export class ClientProblem extends Error {}

export interface ContentsInput {
  readonly kit: KitFile;
  readonly client: KitClient;
  readonly account: Account;
  readonly policy: Policy;
  readonly observed: Observed;
  /** The Secret's current entries. */
  readonly held: Readonly<Record<string, string>>;
  /** The root certificate's fingerprint when the Secret's certificate was issued. */
  readonly follows: string;
  /** What cert-manager issued for the client. */
  readonly issued: StoredLeaf | undefined;
  readonly now: Date;
}

export interface Contents {
  readonly texts: Readonly<Record<string, string>>;
  readonly follows: string;
  /** Why a certificate was issued, if one was. */
  readonly reason: string | undefined;
  /** The contents work now, but the operator must act. */
  readonly problem: string | undefined;
}

/** A name that provided server certificates must have too. It does not change when the cluster scales. */
export const endpointOf = ({ name, namespace }: KitFile, { advertise }: Policy): string =>
  `${advertise}://${name}.${namespace}.svc:${CLIENT_PORT}`;

/** While the TLS mode changes, clients get the credentials of both modes. */
export const usesPasswords = ({ tls }: KitFile, { accept }: Policy): boolean =>
  tls.mode !== 'mutual' || accept !== 'mutual';

/** @throws ClientProblem */
export async function contentsOf(input: ContentsInput): Promise<Contents> {
  const { kit, client, account, policy, observed, issued } = input;
  let ca: string | undefined;
  let own: OwnCertificate | undefined;
  if (policy.accept !== 'plain') {
    const bundles = [observed.leaves.client?.bundle, issued?.bundle];
    ca = bundleOf(bundles.flatMap((bundle) => readableCertificates(bundle ?? '')));
    if (ca === '') throw new ClientProblem(`Secret ${kit.tls.clientSecret} has no CA yet`);
    if (kit.tls.mode === 'mutual' || policy.accept === 'mutual') own = await certificateOf(input);
  }
  const connection = {
    endpoints: endpointOf(kit, policy),
    ca,
    ...own?.pair,
    logsIn: usesPasswords(kit, policy),
  };
  const texts = Object.fromEntries(secretEntries(client.secret, account, connection));
  return { texts, follows: own?.follows ?? '', reason: own?.reason, problem: own?.problem };
}

export interface SecretConnection extends Partial<Pair> {
  readonly endpoints: string;
  readonly ca: string | undefined;
  /** Whether gRPC clients need the password. JSON clients always do. */
  readonly logsIn: boolean;
}

/** The endpoints are last, because readers of a directory take them as the sign that it is complete. */
export function secretEntries(
  { keys, mountPath }: KitClient['secret'],
  { user, password }: Account,
  connection: SecretConnection,
): Map<string, string> {
  const entries = new Map<string, string>().set(keys.username, user).set(keys.password, password);
  if (connection.logsIn) entries.set('ETCDCTL_USER', user).set('ETCDCTL_PASSWORD', password);
  for (const [item, variable] of FILE_VARIABLES) {
    const text = connection[item];
    if (text !== undefined)
      entries.set(keys[item], text).set(variable, posix.join(mountPath, keys[item]));
  }
  return entries
    .set(keys.endpoints, connection.endpoints)
    .set('ETCDCTL_ENDPOINTS', connection.endpoints);
}

interface OwnCertificate {
  readonly pair: Pair;
  readonly follows: string;
  readonly reason?: string;
  readonly problem?: string;
}

async function certificateOf(input: ContentsInput): Promise<OwnCertificate | undefined> {
  const { issuer, certificateLifetimeDays: lifetimeDays } = input.kit.tls;
  if (issuer === 'provided') return undefined;
  const commonName = input.account.user;
  const wanted: WantedLeaf = { commonName, subjectNames: [], usages: ['client'], lifetimeDays };
  return issuer === 'self' ? selfIssued(input, wanted) : copied(input, wanted);
}

async function selfIssued(input: ContentsInput, wanted: WantedLeaf): Promise<OwnCertificate> {
  const { client, held, follows, now } = input;
  const { authority, leaves } = input.observed;
  const [certificate, key] = [held[client.secret.keys.certificate], held[client.secret.keys.key]];
  const pair = certificate === undefined || key === undefined ? undefined : { certificate, key };
  const [root] = readableCertificates(leaves.client?.pair.certificate ?? '');
  // Members certainly trust the CA that issued the root certificate.
  const signer = [authority?.current, authority?.next?.pair].find(
    (one) =>
      one !== undefined &&
      canIssue(one) &&
      readableCertificates(one.certificate).some((ca) => root?.verify(ca.publicKey)),
  );
  if (signer === undefined) {
    if (pair !== undefined) return { pair, follows };
    throw new ClientProblem('no certificate can be issued until the CA rotation has completed');
  }
  const current = leafFingerprint(leaves.client);
  const reason =
    reasonToIssue(pair, readableCertificates(signer.certificate), wanted, now) ??
    (follows === current ? undefined : "the cluster's certificates were reissued");
  if (reason === undefined && pair !== undefined) return { pair, follows };
  const fresh = await issueLeaf(await readAuthority(signer), wanted, now);
  return { pair: fresh, follows: current, ...(reason !== undefined && { reason }) };
}

function copied(
  { kit, client, issued, observed, now }: ContentsInput,
  wanted: WantedLeaf,
): OwnCertificate {
  const problem = issued === undefined ? 'does not exist' : problemOf(issued, wanted, now);
  if (issued === undefined || problem !== undefined)
    throw new ClientProblem(
      `its Secret from cert-manager ${problem}. Check "kubectl describe certificates"`,
    );
  // cert-manager does not reissue certificates when its CA changes.
  const advice = `renew it with "cmctl renew -n ${kit.namespace} ${issuedSecretName(kit.name, client.name)}"`;
  const { server, client: root } = observed.leaves;
  const issuers = readableCertificates(server?.bundle ?? '').filter((ca) =>
    chainsTo(issued.pair, [ca]),
  );
  if (issuers.length === 0)
    throw new ClientProblem(
      `the members reject its certificate, because the issuing CA is not in ca.crt of Secret ${kit.tls.serverSecret}; add that CA, or ${advice}`,
    );
  const own = { pair: issued.pair, follows: '' };
  if (root === undefined || chainsTo(root.pair, issuers)) return own;
  return {
    ...own,
    problem: `its certificate and the cluster's are from different CAs; before you remove the old CA, ${advice}`,
  };
}
