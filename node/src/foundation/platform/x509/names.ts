// Host name verification by Go's rules (crypto/x509, VerifyHostname). Node's own check falls back
// to the common name, accepts partial wildcards such as n*.example.com, and rejects wildcards of
// short domains such as *.etcd.
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import { canonicalIp } from '../ip-address.ts';

export interface CertificateNames {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
}

const HOST_NAME = /^\w[\w-]*(\.\w[\w-]*)*$/;

/** @param subjectAltName as Node prints it */
export function parseNames(subjectAltName: string | undefined): CertificateNames {
  const dnsNames: string[] = [];
  const ipAddresses: string[] = [];
  // Node prints a value with commas or quotes as a JSON string with the commas escaped; no host
  // name or address has them.
  for (const part of (subjectAltName ?? '').split(', ')) {
    if (part.startsWith('DNS:')) dnsNames.push(part.slice(4));
    else if (part.startsWith('IP Address:')) ipAddresses.push(canonicalIp(part.slice(11)));
  }
  return { dnsNames, ipAddresses };
}

export function matchesHost({ dnsNames, ipAddresses }: CertificateNames, host: string): boolean {
  const address = host.replace(/^\[(.*)\]$/, '$1');
  if (isIP(address) !== 0) return ipAddresses.includes(canonicalIp(address.replace(/%.*/, '')));
  const exact = lowerCase(host);
  const name = exact.replace(/\.$/, '');
  return dnsNames.map(lowerCase).some((pattern) => {
    if (!HOST_NAME.test(name) || !HOST_NAME.test(pattern.replace(/^\*\./, '')))
      return pattern === exact && name !== '';
    return pattern === name || pattern === name.replace(/^[^.]+/, '*');
  });
}

/** The hosts for which `checkServerName` would reject the certificate. */
export function uncoveredHosts(
  certificate: X509Certificate | undefined,
  hosts: readonly string[],
): string[] {
  const names = parseNames(certificate?.subjectAltName);
  return hosts.filter((host) => !matchesHost(names, host));
}

export const namesText = (names: readonly string[]): string =>
  `${names.length === 1 ? 'the name' : 'the names'} ${names.join(', ')}`;

/** Go uses the last of several common names. */
export const commonNameIn = (certificate: Partial<PeerCertificate> | undefined): string =>
  [certificate?.subject?.CN ?? ''].flat().at(-1) ?? '';

/**
 * For the `checkServerIdentity` option of a TLS connection. Runbooks search for the first message.
 */
export function checkServerName(
  host: string,
  certificate: { readonly subjectaltname?: string | undefined },
): Error | undefined {
  const names = parseNames(certificate.subjectaltname);
  if (matchesHost(names, host)) return undefined;
  const valid = [...names.dnsNames, ...names.ipAddresses];
  const message =
    valid.length > 0
      ? `x509: certificate is valid for ${valid.join(', ')}, not ${host}`
      : `x509: the certificate has no subject alternative names, and its common name is not used; reissue it with ${host} as a subject alternative name`;
  return Object.assign(new Error(message), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
}

/** `toLowerCase` alone would turn the Kelvin sign into a k. */
function lowerCase(name: string): string {
  return name.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase());
}
