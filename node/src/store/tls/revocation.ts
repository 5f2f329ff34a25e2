// Certificate revocation lists. As in etcd, only serial numbers are compared: an expired list still
// revokes its certificates and rejects no others. docs/design/dependencies.md explains why this
// does not use `@peculiar/x509`.
import type { X509Certificate } from 'node:crypto';
import { contentOf, INTEGER, SEQUENCE, valuesIn } from '../../foundation/platform/x509/der.ts';

/** Returns why the certificate or one of its presented issuers is rejected, or undefined. */
export type RevocationCheck = (shown: X509Certificate) => string | undefined;

const PEM_LIST = /-----BEGIN X509 CRL-----([^-]+)-----END X509 CRL-----/g;

const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;

/**
 * `content` is one list in DER or any number of lists in PEM.
 * @throws Error if it cannot be parsed
 */
export function revocationCheck(path: string, content: Buffer): RevocationCheck {
  const revoked = new Set<string>();
  try {
    for (const list of listsIn(content)) for (const serial of serialsIn(list)) revoked.add(serial);
  } catch (error) {
    throw new Error(`${path} is not a valid certificate revocation list (DER or PEM)`, {
      cause: error,
    });
  }
  return (shown) => {
    for (let one: X509Certificate | undefined = shown; one; one = one.issuerCertificate) {
      const { serialNumber } = one;
      if (revoked.has(withoutZeros(serialNumber.toLowerCase())))
        return `transport: certificate serial ${serialNumber.toLowerCase()} revoked`;
    }
    return undefined;
  };
}

function listsIn(content: Buffer): Buffer[] {
  if (!content.includes('-----BEGIN')) return [content];
  const lists = [...content.toString('latin1').matchAll(PEM_LIST)];
  if (lists.length === 0) throw new Error('no X509 CRL');
  return lists.map(([, base64 = '']) => Buffer.from(base64, 'base64'));
}

/** Serial numbers of the revokedCertificates (RFC 5280, section 5.1), in hex. */
function serialsIn(list: Buffer): string[] {
  const [certificateList] = valuesIn(list);
  const [toBeSigned] = valuesIn(contentOf(certificateList, SEQUENCE));
  const fields = valuesIn(contentOf(toBeSigned, SEQUENCE));
  const update = fields.findIndex(({ tag }) => tag === UTC_TIME || tag === GENERALIZED_TIME);
  if (update < 0) throw new Error('no thisUpdate');
  const revoked = fields.slice(update).find(({ tag }) => tag === SEQUENCE);
  if (revoked === undefined) return [];
  return valuesIn(revoked.content).map((entry) => {
    const [serial] = valuesIn(contentOf(entry, SEQUENCE));
    const bytes = contentOf(serial, INTEGER);
    const number = BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`));
    return withoutZeros(number.toString(16));
  });
}

const withoutZeros = (hex: string): string => hex.replace(/^(-?)0+/, '$1');
