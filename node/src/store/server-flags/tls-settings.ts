// Translates the names of TLS versions and cipher suites in the flags, which are Go's, to
// OpenSSL's.
import { DEFAULT_CIPHERS, type SecureVersion } from 'node:tls';

const VERSIONS: Readonly<Record<string, SecureVersion>> = {
  'TLS1.2': 'TLSv1.2',
  'TLS1.3': 'TLSv1.3',
};

const OPENSSL_NAMES: Readonly<Record<string, string>> = {
  TLS_RSA_WITH_RC4_128_SHA: 'RC4-SHA',
  TLS_RSA_WITH_3DES_EDE_CBC_SHA: 'DES-CBC3-SHA',
  TLS_RSA_WITH_AES_128_CBC_SHA: 'AES128-SHA',
  TLS_RSA_WITH_AES_256_CBC_SHA: 'AES256-SHA',
  TLS_RSA_WITH_AES_128_CBC_SHA256: 'AES128-SHA256',
  TLS_RSA_WITH_AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  TLS_RSA_WITH_AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_RC4_128_SHA: 'ECDHE-ECDSA-RC4-SHA',
  TLS_ECDHE_RSA_WITH_RC4_128_SHA: 'ECDHE-RSA-RC4-SHA',
  TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA: 'ECDHE-RSA-DES-CBC3-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: 'ECDHE-ECDSA-AES128-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: 'ECDHE-RSA-AES128-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: 'ECDHE-ECDSA-CHACHA20-POLY1305',
};

/**
 * Go accepts these in the list but always offers all of them, in this order. Node.js would prefer
 * the slowest.
 */
const TLS13_SUITES = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
];

const TLS12_SUITES = DEFAULT_CIPHERS.split(':').filter((name) => !name.startsWith('TLS_'));

/**
 * --tls-min-version, --tls-max-version and --cipher-suites, as options for tls.createSecureContext.
 */
export interface TlsSettings {
  readonly minVersion: SecureVersion;
  readonly maxVersion: SecureVersion;
  /** An OpenSSL cipher list, in order of preference. */
  readonly ciphers: string;
}

/**
 * @param minVersion `TLS1.2`, `TLS1.3`, or empty for TLS1.2
 * @param maxVersion the same values, or empty for TLS1.3
 * @param cipherSuites Go's names; empty for the default
 * @throws Error if a value is unknown or the values conflict
 */
export function parseTlsSettings(
  minVersion: string,
  maxVersion: string,
  cipherSuites: readonly string[],
): TlsSettings {
  const min = minVersion === '' ? 'TLSv1.2' : versionOf(minVersion);
  const max = maxVersion === '' ? 'TLSv1.3' : versionOf(maxVersion);
  const conflict = tlsConflict(minVersion, maxVersion, cipherSuites);
  if (conflict !== undefined) throw new Error(conflict);
  return { minVersion: min, maxVersion: max, ciphers: cipherList(cipherSuites, max) };
}

/** Explains why the three flags cannot be used together. Undefined if they can. */
export function tlsConflict(
  minVersion: string,
  maxVersion: string,
  cipherSuites: readonly string[],
): string | undefined {
  if (maxVersion !== '' && minVersion > maxVersion)
    return `--tls-min-version=${minVersion} and --tls-max-version=${maxVersion} allow no version; lower the first or raise the second`;
  if (minVersion === 'TLS1.3' && cipherSuites.length > 0)
    return '--cipher-suites applies only to TLS 1.2, which --tls-min-version=TLS1.3 disables; remove one of the two flags';
  return undefined;
}

function versionOf(name: string): SecureVersion {
  const version = VERSIONS[name];
  if (version === undefined)
    throw new Error(`the TLS version "${name}" is not supported; use TLS1.2 or TLS1.3`);
  return version;
}

function cipherList(suites: readonly string[], max: SecureVersion): string {
  const names = suites.length === 0 ? [...TLS12_SUITES] : [];
  for (const suite of suites) {
    const name = OPENSSL_NAMES[suite];
    if (name !== undefined) names.push(name);
    else if (!TLS13_SUITES.includes(suite))
      throw new Error(
        `--cipher-suites: "${suite}" is not a known suite; use IANA names, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`,
      );
  }
  // Node.js disables TLS 1.3 if the list has none of its suites.
  if (max === 'TLSv1.3') names.push(...TLS13_SUITES);
  return names.join(':');
}
