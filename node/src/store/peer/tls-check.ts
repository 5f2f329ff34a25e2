// Certificate checks in addition to chain validation.
import type { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import { messageOf } from '../../foundation/base/thrown.ts';
import { resolver } from '../../foundation/platform/dns/resolver.ts';
import { canonicalIp } from '../../foundation/platform/ip-address.ts';
import {
  checkServerName,
  commonNameIn,
  matchesHost,
  parseNames,
} from '../../foundation/platform/x509/names.ts';
import type { DialTls } from './options.ts';

/** Checks the certificate against the allowed common names or hosts. */
export function isAllowed(
  certificate: Partial<PeerCertificate>,
  options: Pick<DialTls, 'allowedHostname' | 'allowedCommonName'>,
): boolean {
  const hosts = options.allowedHostname ?? [];
  const names = parseNames(certificate.subjectaltname);
  if (hosts.length > 0) return hosts.some((host) => matchesHost(names, host));
  const commonNames = options.allowedCommonName ?? [];
  return commonNames.length === 0 || commonNames.includes(commonNameIn(certificate));
}

/**
 * A certificate with IP or DNS SANs may be used only from a matching address. Returns an error
 * message if `address` does not match.
 */
export async function addressProblem(
  certificate: X509Certificate,
  address: string,
): Promise<string | undefined> {
  const names = parseNames(certificate.subjectAltName);
  const { dnsNames, ipAddresses } = names;
  const ip = canonicalIp(address);
  if (dnsNames.length === 0 && ipAddresses.length === 0) return undefined;
  if (matchesHost(names, ip)) return undefined;
  if (dnsNames.length === 0) {
    return `x509: certificate is valid for ${ipAddresses.join(', ')}, not ${ip}`;
  }
  const reasons = await mismatchesInDns(ip, dnsNames);
  if (reasons === undefined) return undefined;
  const quoted = dnsNames.map((name) => `"${name}"`).join(' ');
  return `tls: "${ip}" does not match any of DNSNames [${quoted}] (${reasons.join('; ')})`;
}

/**
 * Resolves to undefined as soon as one lookup links the address to a name. Lookups run
 * concurrently, so a slow one does not delay a match.
 */
async function mismatchesInDns(
  ip: string,
  dnsNames: readonly string[],
): Promise<string[] | undefined> {
  const isListed = (found: string): boolean =>
    dnsNames.some((name) =>
      name.startsWith('*.') ? found.endsWith(name.slice(1)) : found === name,
    );
  const reverse = resolver.names(ip).then((found) => {
    if (!found.some(isListed)) throw new Error(`${ip} resolves to ${found.join(', ')}`);
  });
  const forward = dnsNames
    .filter((name) => !name.startsWith('*.'))
    .map(async (name) => {
      const found = (await resolver.addresses(name)).map(({ address }) => canonicalIp(address));
      if (!found.includes(ip)) throw new Error(`${name} resolves to ${found.join(', ')}`);
    });
  return Promise.any([reverse, ...forward]).then(
    () => undefined,
    (error: AggregateError) => error.errors.map(messageOf),
  );
}

/** checkServerIdentity for tls.connect: verifies the server name, then the allow lists. */
export function checkServer(options: DialTls) {
  return (host: string, certificate: PeerCertificate): Error | undefined =>
    checkServerName(host, certificate) ??
    (isAllowed(certificate, options) ? undefined : notAllowedError(certificate));
}

/** The error's text starts with etcd's message. */
function notAllowedError(certificate: PeerCertificate): Error {
  const message = `client certificate authentication failed: the certificate of "${commonNameIn(certificate)}" does not have an allowed name`;
  return Object.assign(new Error(message), { code: 'CERT_REJECTED' });
}
