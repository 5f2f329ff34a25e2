// Signs as cert-manager's CA issuer does, with or without an intermediate CA.
import type { X509Certificate } from 'node:crypto';
import {
  bundleOf,
  createAuthority,
  issueLeaf,
  readAuthority,
  type AuthorityTerms,
  type Pair,
  type WantedLeaf,
} from '../../../foundation/pki/index.ts';
import { authorityKeyId, loadX509, sign } from '../../../foundation/pki/signing.ts';
import { hasSigned } from '../../../foundation/platform/x509/path.ts';
import { readableCertificates } from '../certificates.ts';

export async function createIntermediate(root: Pair, terms: AuthorityTerms): Promise<Pair> {
  const x509 = await loadX509();
  const signer = await readAuthority(root);
  const pair = await createAuthority('CN=Issuing CA', terms);
  const own = new x509.X509Certificate(pair.certificate);
  const { subject, notBefore, notAfter, publicKey } = own;
  const extensions = [...own.extensions, await authorityKeyId(x509, signer.keys.publicKey)];
  const fields = { subject, issuer: signer.subject, notBefore, notAfter, extensions };
  return { ...pair, certificate: await sign(x509, fields, publicKey, signer.keys.privateKey) };
}

/**
 * The leaf gets its whole lifetime, even if the CA expires earlier. tls.crt has every CA but the
 * root.
 */
export async function signWithChain(ca: Pair, wanted: WantedLeaf, now: Date): Promise<Pair> {
  const unlimited = { validToDate: new Date(8e15) } as X509Certificate; // only this field is read
  const authority = { ...(await readAuthority(ca)), certificate: unlimited };
  const { certificate, key } = await issueLeaf(authority, wanted, now);
  const chain = readableCertificates(ca.certificate).filter((one) => !hasSigned(one, one));
  return { certificate: certificate + bundleOf(chain), key };
}
