// Validates certificates from any issuer.
import { type X509Certificate } from 'node:crypto';
import { messageOf } from '../../foundation/base/index.ts';
import {
  missingNames,
  missingUsages,
  type Pair,
  type WantedLeaf,
} from '../../foundation/pki/index.ts';
import { privateKeyOf } from '../../foundation/platform/crypto/pem-keys.ts';
import { namesText } from '../../foundation/platform/x509/names.ts';
import { pathOf } from '../../foundation/platform/x509/path.ts';
import {
  cached,
  caName,
  hasCa,
  newestCopies,
  readableCertificates,
  type StoredLeaf,
} from './certificates.ts';

/**
 * The curve of a key that matches the first certificate, '' for another type, or why it does not
 * match.
 */
const inspectKey = cached((certificate: string, key: string): { curve: string } | string => {
  try {
    const privateKey = privateKeyOf(key);
    if (readableCertificates(certificate)[0]?.checkPrivateKey(privateKey) !== true)
      return 'has a tls.key that does not match its tls.crt';
    return { curve: privateKey.asymmetricKeyDetails?.namedCurve ?? '' };
  } catch (error) {
    return `has no valid private key in tls.key (${messageOf(error)})`;
  }
});

function keyProblem({ certificate, key }: Pair): string | undefined {
  const found = inspectKey(certificate, key);
  return typeof found === 'string' ? found : undefined;
}

export const keyMatches = (pair: Pair): boolean => keyProblem(pair) === undefined;

/**
 * Whether the reconciler can issue with this CA: the key matches and is ECDSA P-256. A CA from
 * another issuer may not be.
 */
export function canIssue({ certificate, key }: Pair): boolean {
  const found = inspectKey(certificate, key);
  return typeof found !== 'string' && found.curve === 'prime256v1';
}

/** Describes what is wrong with a TLS Secret, or returns undefined if it is valid. */
export function problemOf(
  leaf: StoredLeaf | undefined,
  wanted: WantedLeaf,
  now: Date,
): string | undefined {
  if (leaf === undefined) return 'does not exist';
  for (const [field, text] of [
    ['tls.crt', leaf.pair.certificate],
    ['tls.key', leaf.pair.key],
    ['ca.crt', leaf.bundle],
  ] as const)
    if (text.trim() === '') return `has no ${field}`;
  const [certificate] = readableCertificates(leaf.pair.certificate);
  if (certificate === undefined) return 'has no valid certificate in tls.crt';
  const trusted = readableCertificates(leaf.bundle);
  if (trusted.length === 0) return 'has no valid certificate in ca.crt';
  return (
    keyProblem(leaf.pair) ??
    timeProblem(certificate, now) ??
    chainProblem(leaf, trusted, now) ??
    fitProblem(certificate, wanted)
  );
}

function timeProblem(certificate: X509Certificate, now: Date): string | undefined {
  const { validFromDate, validToDate } = certificate;
  if (validToDate < now)
    return `has a certificate that expired at ${validToDate.toISOString()}; renew it`;
  if (validFromDate > now)
    return `has a certificate that is not valid before ${validFromDate.toISOString()}`;
  return undefined;
}

/** The trusted CAs on the path from a certificate to its root, nearest first. */
export function anchorsOf(
  { certificate }: Pair,
  trusted: readonly X509Certificate[],
): X509Certificate[] {
  return pathOf(readableCertificates(certificate), trusted)
    .slice(1)
    .filter((one) => trusted.includes(one));
}

/**
 * Includes an old copy of a trusted intermediate CA, which a client that trusts only the root
 * relies on.
 */
export function neededFor(leaf: StoredLeaf | undefined): X509Certificate[] {
  const presented = readableCertificates(leaf?.pair.certificate);
  const path = pathOf(presented, readableCertificates(leaf?.bundle));
  return [...path, ...presented.filter((one) => hasCa(path.slice(1, -1), one))];
}

export const chainsTo = (pair: Pair, trusted: readonly X509Certificate[]): boolean =>
  anchorsOf(pair, trusted).length > 0;

function chainProblem(
  leaf: StoredLeaf,
  trusted: readonly X509Certificate[],
  now: Date,
): string | undefined {
  const anchors = anchorsOf(leaf.pair, newestCopies(trusted, now));
  if (anchors.length === 0)
    return (
      'has a certificate that was not issued by a CA in its ca.crt; add the issuing CA to ca.crt or tls.trustBundle, and append any ' +
      'intermediate certificates to tls.crt'
    );
  const expired = neededFor(leaf).find(({ validToDate }) => validToDate < now);
  return (
    expired &&
    `has a certificate whose CA ${caName(expired)} expired at ${expired.validToDate.toISOString()}; renew the CA`
  );
}

function fitProblem(certificate: X509Certificate, wanted: WantedLeaf): string | undefined {
  const names = missingNames(certificate, wanted.subjectNames);
  if (names.length > 0) return `has a certificate without ${namesText(names)}`;
  const usages = missingUsages(certificate, wanted.usages);
  if (usages.length > 0)
    return `has a certificate that lacks the extended key usage for ${usages.join(' and ')} authentication`;
  const lines = certificate.subject.split('\n');
  if (wanted.commonName !== '' && !lines.includes(`CN=${wanted.commonName}`))
    return `has a certificate with the subject "${lines.join(', ')}"; its CN must be ${wanted.commonName}`;
  return undefined;
}
