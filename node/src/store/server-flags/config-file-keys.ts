// Where etcd reads each flag in a configuration file.
import { FLAG_BY_NAME } from './flag-specs.ts';

const SECURITY = ['cert-file', 'key-file', 'client-cert-file', 'client-key-file'];
SECURITY.push('client-cert-auth', 'trusted-ca-file', 'auto-tls');

/** etcd ignores these flags at the top level. It knows the last two by their Go field names. */
const TLS_KEYS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(SECURITY.map((key) => [`client-transport-security.${key}`, key])),
  'client-transport-security.allowed-hostname': 'client-cert-allowed-hostname',
  ...Object.fromEntries(SECURITY.map((key) => [`peer-transport-security.${key}`, `peer-${key}`])),
  'peer-transport-security.allowed-cn': 'peer-cert-allowed-cn',
  'peer-transport-security.allowed-hostname': 'peer-cert-allowed-hostname',
  'peer-transport-security.skip-client-san-verification': 'peer-skip-client-san-verification',
  'clienttlsinfo.crlfile': 'client-crl-file',
  'peertlsinfo.crlfile': 'peer-crl-file',
};

/** Maps nested keys to their flag names. */
const SECTION_KEYS: Readonly<Record<string, string>> = {
  ...TLS_KEYS,
  'socket-options.reuse-port': 'socket-reuse-port',
  'socket-options.reuse-address': 'socket-reuse-address',
  'discovery-config.token': 'discovery-token',
  'discovery-config.client.endpoints': 'discovery-endpoints',
  'discovery-config.client.dial-timeout': 'discovery-dial-timeout',
  'discovery-config.client.request-timeout': 'discovery-request-timeout',
  'discovery-config.client.keepalive-time': 'discovery-keepalive-time',
  'discovery-config.client.keepalive-timeout': 'discovery-keepalive-timeout',
  'discovery-config.client.secure.cacert': 'discovery-cacert',
  'discovery-config.client.secure.cert': 'discovery-cert',
  'discovery-config.client.secure.key': 'discovery-key',
  'discovery-config.client.secure.insecure-transport': 'discovery-insecure-transport',
  'discovery-config.client.secure.insecure-skip-tls-verify': 'discovery-insecure-skip-tls-verify',
  'discovery-config.client.auth.username': 'discovery-user',
  'discovery-config.client.auth.password': 'discovery-password',
};

export const FLAG_BY_KEY: ReadonlyMap<string, string> = new Map([
  ...[...FLAG_BY_NAME.keys()]
    .filter((name) => !['config-file', 'help', 'version'].includes(name))
    .map((name) => [name, name] as const),
  ...Object.entries(SECTION_KEYS),
]);

/** All section paths. */
export const SECTIONS = new Set(
  Object.keys(SECTION_KEYS).flatMap((key) => {
    const parts = key.split('.');
    return parts.slice(1).map((_, i) => parts.slice(0, i + 1).join('.'));
  }),
);

/** The only key under which etcd reads a TLS flag. Undefined for other flags. */
export function tlsKeyOf(flag: string): string | undefined {
  // etcd 3.6 parses this key, and then overwrites it with the section's.
  const name = flag.replace(/^experimental-/, '');
  return Object.keys(TLS_KEYS).find((key) => TLS_KEYS[key] === name);
}

/** Keys without a flag, with which etcd can restrict who connects. */
export const isUnsupportedRestriction = (key: string): boolean =>
  /^(client-transport-security\.allowed-cn$|(client|peer)tlsinfo\.)/.test(key);
