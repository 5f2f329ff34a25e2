// What a client's Secret must contain. It follows the root client's Secret: the same CAs are
// trusted, and its certificate is reissued when that one is, by the same CA. A rotation therefore
// needs no steps of its own for clients.
import { posix } from 'node:path';
import type { KitFile } from '../../cluster-config/index.ts';
import { CLIENT_PORT, shortServiceHost, type KitClient } from '../../kubernetes/index.ts';
import {
  bundleOf,
  issueLeaf,
  readAuthority,
  reasonToIssue,
  type Pair,
  type WantedLeaf,
} from '../../../foundation/pki/index.ts';
import {
  canIssue,
  chainsTo,
  leafFingerprint,
  problemOf,
  readableCertificates,
  type Observed,
  type Policy,
} from '../../rotation/index.ts';
import type { Account } from './accounts.ts';

/** etcdctl reads certificates only from files. */
const FILE_VARIABLES = [
  ['ca', 'ETCDCTL_CACERT'],
  ['key', 'ETCDCTL_KEY'],
  ['certificate', 'ETCDCTL_CERT'],
] as const;

/** A problem with one client, which must not stop the others or the cluster's own certificates. */
export class ClientProblem extends Error {
  readonly isLockedOut: boolean;

  constructor(message: string, { isLockedOut = false } = {}) {
    super(message);
    this.isLockedOut = isLockedOut;
  }
}

export interface SecretTarget {
  readonly client: KitClient;
  readonly account: Account;
  /** The user that is to replace the account's, and needs a certificate first. */
  readonly successor: string | undefined;
}

export interface ContentsInput extends SecretTarget {
  readonly kit: KitFile;
  readonly policy: Policy;
  /** The policies that members run with, which follow `policy` after a moment. */
  readonly loaded: readonly Policy[];
  readonly observed: Observed;
  /** The Secret's current entries. */
  readonly held: Readonly<Record<string, string>>;
  /** The root certificate's fingerprint when the Secret's certificate was issued. */
  readonly follows: string;
  /** Gets the certificate from cert-manager, if that is the issuer. */
  readonly request: (held: Pair | undefined, wanted: WantedLeaf) => Promise<OwnCertificate>;
  readonly now: Date;
}

export interface Contents extends Omit<OwnCertificate, 'pair'> {
  readonly texts: Readonly<Record<string, string>>;
}

/** The endpoint that clients get. It does not change when the cluster scales. */
export const endpointOf = (kit: KitFile, { advertise }: Policy): string =>
  `${advertise}://${shortServiceHost(kit)}:${CLIENT_PORT}`;

/** While the TLS mode changes, clients get the credentials of both modes. */
export const usesPasswords = ({ tls }: KitFile, { accept }: Policy): boolean =>
  tls.mode !== 'mutual' || accept !== 'mutual';

/** @throws ClientProblem */
export async function contentsOf(input: ContentsInput): Promise<Contents> {
  const { kit, client, account, policy, loaded, observed } = input;
  let ca: string | undefined;
  let own: OwnCertificate | undefined;
  if (policy.accept !== 'plain') {
    ca = bundleOf(readableCertificates(observed.leaves.client?.bundle));
    if (ca === '') throw new ClientProblem(`Secret ${kit.tls.clientSecret} has no CA yet`);
    if (kit.tls.mode === 'mutual' || policy.accept === 'mutual') own = await certificateOf(input);
    else if (policy.accept === 'both' || loaded.some(({ accept }) => accept === 'mutual'))
      own = { pair: heldPair(input), follows: input.follows };
  }
  // An existing Secret still gets the CAs. A new one is not created, so that the client's pods
  // wait.
  if (own?.problem !== undefined && Object.keys(input.held).length === 0) throw own.problem;
  const connection = {
    endpoints: endpointOf(kit, policy),
    ca,
    ...own?.pair,
    logsIn: usesPasswords(kit, policy) || loaded.some(({ accept }) => accept === 'server'),
  };
  const texts = Object.fromEntries(secretEntries(client.secret, account, connection));
  return { follows: '', ...own, texts };
}

export interface SecretConnection extends Partial<Pair> {
  readonly endpoints: string;
  readonly ca: string | undefined;
  /** Whether gRPC clients need the password. JSON clients always do. */
  readonly logsIn: boolean;
}

/**
 * The endpoints are last, because readers of a directory take them as the sign that it is complete.
 */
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

export interface OwnCertificate {
  readonly pair: Pair | undefined;
  readonly follows: string;
  /** Why there is no working certificate. */
  readonly problem?: ClientProblem;
  /** Why a certificate was issued, if one was. */
  readonly reason?: string;
  /** The certificate works now, but cert-manager has yet to replace it. */
  readonly awaited?: string;
}

function heldPair({ held, client: { secret } }: ContentsInput): Pair | undefined {
  const certificate = held[secret.keys.certificate];
  const key = held[secret.keys.key];
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}

async function certificateOf(input: ContentsInput): Promise<OwnCertificate> {
  const { issuer, certificateLifetimeDays: lifetimeDays } = input.kit.tls;
  const commonName = input.account.user;
  const wanted: WantedLeaf = { commonName, subjectNames: [], usages: ['client'], lifetimeDays };
  const pair = heldPair(input);
  if (issuer === 'self') return selfIssued(input, pair, wanted);
  if (issuer === 'cert-manager') return input.request(pair, wanted);
  // The previous issuer's certificate is kept for as long as it works.
  const problem = certificateProblem(input, pair, wanted);
  return { pair: problem === undefined ? pair : undefined, follows: '' };
}

/** The CAs whose client certificates every member accepts. */
export const acceptedCas = ({ trust }: Observed) =>
  trust.signers.flatMap(({ ca, role, stage }) =>
    role === 'client' && stage === 'active' ? ca : [],
  );

/** Why the members would not accept a certificate as the client's. */
export function certificateProblem(
  { observed, now }: Pick<ContentsInput, 'observed' | 'now'>,
  pair: Pair | undefined,
  wanted: WantedLeaf,
): string | undefined {
  const cas = acceptedCas(observed);
  if (pair !== undefined && !chainsTo(pair, cas))
    return 'has a certificate from a CA that the members do not trust';
  return problemOf(pair && { pair, bundle: bundleOf(cas) }, wanted, now);
}

async function selfIssued(
  { observed, follows, now }: ContentsInput,
  pair: Pair | undefined,
  wanted: WantedLeaf,
): Promise<OwnCertificate> {
  const { authority, leaves } = observed;
  const [root] = readableCertificates(leaves.client?.pair.certificate ?? '');
  // Sign with the CA that issued the root user's certificate, because members certainly trust it.
  const signer = [authority?.current, authority?.next?.pair].find(
    (one) =>
      one !== undefined &&
      canIssue(one) &&
      readableCertificates(one.certificate).some((ca) => root?.verify(ca.publicKey)),
  );
  if (signer === undefined) {
    if (certificateProblem({ observed, now }, pair, wanted) === undefined) return { pair, follows };
    const problem = new ClientProblem(
      'no certificate can be issued until step 2 of the CA rotation',
    );
    return { pair, follows, problem };
  }
  const current = leafFingerprint(leaves.client);
  const reason =
    reasonToIssue(pair, readableCertificates(signer.certificate), wanted, now) ??
    (follows === current ? undefined : "the cluster's certificates were reissued");
  if (reason === undefined && pair !== undefined) return { pair, follows };
  const fresh = await issueLeaf(await readAuthority(signer), wanted, now);
  return { pair: fresh, follows: current, ...(reason !== undefined && { reason }) };
}
