// A link is a cross-certificate: a new CA's name and key, signed by the previous CA. With it, a
// client that trusts only the previous CA accepts a server certificate of the new one.
import { randomBytes, type X509Certificate } from 'node:crypto';
import { LINK_SERIAL_PREFIX, endMs } from '../platform/x509/path.ts';
import type { Authority } from './authority.ts';
import { BACKDATE_MS, loadX509, sign } from './signing.ts';

/** The subject key identifier, key usage, basic constraints and name constraints. */
const COPIED_EXTENSIONS = ['2.5.29.14', '2.5.29.15', '2.5.29.19', '2.5.29.30'];

/**
 * A link is valid only for servers, so it never authenticates a client or a peer.
 * @returns PEM
 */
export async function issueLink(previous: Authority, next: X509Certificate, now: Date) {
  const x509 = await loadX509();
  const issuer = new x509.X509Certificate(previous.certificate.toString());
  const subject = new x509.X509Certificate(next.toString());
  const keyId = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const fields = {
    serialNumber: LINK_SERIAL_PREFIX + randomBytes(12).toString('hex'),
    // Go compares the encoded names.
    subject: subject.subjectName,
    issuer: issuer.subjectName,
    notBefore: new Date(now.getTime() - BACKDATE_MS),
    notAfter: new Date(Math.min(endMs(previous.certificate), endMs(next))),
    extensions: [
      ...subject.extensions.filter(({ type }) => COPIED_EXTENSIONS.includes(type)),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      ...(keyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(keyId)]),
    ],
  };
  return sign(x509, fields, subject.publicKey, previous.keys.privateKey);
}
