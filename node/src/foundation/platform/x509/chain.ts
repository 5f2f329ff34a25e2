// Chain building by Go's rules (crypto/x509, Verify), for chains that OpenSSL rejects and etcd
// accepts. Unlike OpenSSL, Go ignores a leaf's key usage and Netscape type, accepts
// anyExtendedKeyUsage, treats key identifiers as hints, and tries every CA of a name. A chain with
// constraints is never accepted here: OpenSSL's result stands.
import type { X509Certificate } from 'node:crypto';
import { parseCertificate, type Certificate, type Role } from './certificate.ts';

/** As in Go. It bounds the work that a peer can cause with many certificates of one name. */
const MAX_CANDIDATES = 100;
/** OpenSSL's security level 2, which Node applies to every other chain. */
const MIN_RSA_BITS = 2048;
const CURVES = ['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1'];

/**
 * Whether a valid chain leads from the first of `presented` to one of `anchors`.
 * @param role what the owner of the certificate is in this connection
 */
export function hasValidChain(
  presented: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
  role: Role,
  nowMs: number,
): boolean {
  const usable = (all: readonly X509Certificate[]): Certificate[] =>
    all.flatMap((x509) => usableFor(x509, role, nowMs) ?? []);
  const [leaf] = usable(presented.slice(0, 1));
  if (leaf === undefined) return false;
  if (anchors.some(({ raw }) => raw.equals(leaf.x509.raw))) return true;
  const roots = usable(anchors).filter(({ isCa, isVersion1 }) => isCa || isVersion1);
  const intermediates = usable(presented.slice(1, MAX_CANDIDATES)).filter(({ isCa }) => isCa);
  let candidates = 0;

  const reachesRoot = (child: Certificate, below: readonly Certificate[]): boolean =>
    child.hasStrongSignature &&
    [...roots, ...intermediates].some((parent) => {
      if (!parent.subject.equals(child.issuer) || ++candidates > MAX_CANDIDATES) return false;
      if (!parent.maySign || below.length > parent.maxPathLength) return false;
      if (parent === child || below.includes(parent)) return false;
      // The signature is checked last, so only keys that are already trusted are ever used.
      const isTrusted = roots.includes(parent) || reachesRoot(parent, [...below, child]);
      return isTrusted && child.x509.verify(parent.x509.publicKey);
    });
  return reachesRoot(leaf, []);
}

/** The certificate, if it may be part of a chain for this role now. */
function usableFor(x509: X509Certificate, role: Role, nowMs: number): Certificate | undefined {
  try {
    const certificate = parseCertificate(x509);
    const isCurrent = Date.parse(x509.validFrom) <= nowMs && nowMs <= Date.parse(x509.validTo);
    const isAllowed = certificate.roles.includes(role) && !certificate.hasUnhandledExtension;
    return isCurrent && isAllowed && hasStrongKey(x509) ? certificate : undefined;
  } catch {
    return undefined; // malformed
  }
}

function hasStrongKey({ publicKey }: X509Certificate): boolean {
  const { modulusLength = 0, namedCurve = '' } = publicKey.asymmetricKeyDetails ?? {};
  if (publicKey.asymmetricKeyType === 'rsa') return modulusLength >= MIN_RSA_BITS;
  return publicKey.asymmetricKeyType === 'ed25519' || CURVES.includes(namedCurve);
}
