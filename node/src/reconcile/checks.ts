// Validates certificates from any issuer.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { messageOf } from '../base/index.ts';
import { missingNames, missingUsages, type Pair, type WantedLeaf } from '../pki/index.ts';
import { readableCertificates, type StoredLeaf } from './step.ts';

const MAX_CHAIN_LENGTH = 8;

/** Whether the key matches the first certificate. */
export function keyMatches({ certificate, key }: Pair): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

/**
 * Whether the job can issue with this CA: the key matches and is ECDSA P-256. A CA from another
 * issuer may not be.
 */
export function canIssue(pair: Pair): boolean {
  if (!keyMatches(pair)) return false;
  const { asymmetricKeyType, asymmetricKeyDetails } = createPrivateKey(pair.key);
  return asymmetricKeyType === 'ec' && asymmetricKeyDetails?.namedCurve === 'prime256v1';
}

/**
 * Whether a member can still present the certificate: the key matches, it has not expired, and a
 * trusted CA issued it.
 */
export function isUsable(
  leaf: StoredLeaf | undefined,
  trusted: readonly X509Certificate[],
  now: Date,
): boolean {
  if (leaf === undefined || !keyMatches(leaf.pair)) return false;
  const [certificate] = readableCertificates(leaf.pair.certificate);
  if (certificate === undefined || certificate.validToDate < now) return false;
  return trusted.some((one) => certificate.verify(one.publicKey));
}

/** Describes what is wrong with a TLS Secret, or returns undefined if it is valid. */
export function problemOf(leaf: StoredLeaf, wanted: WantedLeaf, now: Date): string | undefined {
  for (const [field, text] of [
    ['tls.crt', leaf.pair.certificate],
    ['tls.key', leaf.pair.key],
    ['ca.crt', leaf.bundle],
  ] as const)
    if (text.trim() === '') return `has no ${field}`;
  const chain = readableCertificates(leaf.pair.certificate);
  const [certificate] = chain;
  if (certificate === undefined) return 'has no valid certificate in tls.crt';
  const trusted = readableCertificates(leaf.bundle);
  if (trusted.length === 0) return 'has no valid certificate in ca.crt';
  return (
    keyProblem(leaf.pair, certificate) ??
    timeProblem(certificate, now) ??
    chainProblem(chain, trusted) ??
    fitProblem(certificate, wanted)
  );
}

function keyProblem({ key }: Pair, certificate: X509Certificate): string | undefined {
  try {
    const fits = certificate.checkPrivateKey(createPrivateKey(key));
    return fits ? undefined : 'has a tls.key that does not match its tls.crt';
  } catch (error) {
    return `has no valid private key in tls.key (${messageOf(error)})`;
  }
}

function timeProblem(certificate: X509Certificate, now: Date): string | undefined {
  const { validFromDate, validToDate } = certificate;
  if (validToDate < now)
    return `has a certificate that expired at ${validToDate.toISOString()}; renew it`;
  if (validFromDate > now)
    return `has a certificate that is not valid before ${validFromDate.toISOString()}`;
  return undefined;
}

export const chainsTo = ({ certificate }: Pair, trusted: readonly X509Certificate[]): boolean =>
  chainProblem(readableCertificates(certificate), trusted) === undefined;

/** Follows the chain in tls.crt up to a CA in ca.crt. */
function chainProblem(
  chain: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
): string | undefined {
  let at = chain[0];
  for (let depth = 0; at !== undefined && depth < MAX_CHAIN_LENGTH; depth++) {
    const below: X509Certificate = at;
    const issued = (one: X509Certificate) => below.checkIssued(one) && below.verify(one.publicKey);
    if (trusted.some(issued)) return undefined;
    at = chain.find((one) => one !== below && one.ca && issued(one));
  }
  return (
    'has a certificate that was not issued by a CA in its ca.crt; add the issuing CA to ca.crt, and append any ' +
    'intermediate certificates to tls.crt'
  );
}

function fitProblem(certificate: X509Certificate, wanted: WantedLeaf): string | undefined {
  const names = missingNames(certificate, wanted.subjectNames);
  if (names.length > 0)
    return `has a certificate without ${names.length === 1 ? 'the name' : 'the names'} ${names.join(', ')}`;
  const usages = missingUsages(certificate, wanted.usages);
  if (usages.length > 0)
    return `has a certificate that lacks the extended key usage for ${usages.join(' and ')} authentication`;
  const lines = certificate.subject.split('\n');
  if (wanted.commonName !== '' && !lines.includes(`CN=${wanted.commonName}`))
    return `has a certificate with the subject "${lines.join(', ')}"; its CN must be ${wanted.commonName}`;
  return undefined;
}
