// Reads --config-file, which holds the flags as YAML. etcd ignores unknown keys, and many files
// still contain obsolete ones, so these are only logged. A key that is one typo away from a real
// one is an error, because the intended setting would be ignored silently.
import { isOneEditAway, messageOf, nameOfUnusualSpace, withLineFeeds } from '../base/index.ts';
import { readTextFileSync } from '../platform/user-files.ts';
import { blamingSpaces } from './yaml-text.ts';
import { FLAG_BY_NAME, type FlagSpec } from './flag-specs.ts';
import { ConfigError } from './flag-values.ts';
import { FORMER_FLAGS } from './former-flags.ts';
import { parseGoYaml } from './go-yaml.ts';

const SECURITY = ['cert-file', 'key-file', 'client-cert-file', 'client-key-file'];
SECURITY.push('client-cert-auth', 'trusted-ca-file', 'auto-tls');

/** Maps nested keys to their flag names. */
const SECTION_KEYS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(SECURITY.map((key) => [`client-transport-security.${key}`, key])),
  'client-transport-security.allowed-hostname': 'client-cert-allowed-hostname',
  ...Object.fromEntries(SECURITY.map((key) => [`peer-transport-security.${key}`, `peer-${key}`])),
  'peer-transport-security.allowed-cn': 'peer-cert-allowed-cn',
  'peer-transport-security.allowed-hostname': 'peer-cert-allowed-hostname',
  'peer-transport-security.skip-client-san-verification': 'peer-skip-client-san-verification',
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

const FORMER_BY_NAME = new Map(FORMER_FLAGS.map((flag) => [flag.name, flag]));

const FLAG_BY_KEY: ReadonlyMap<string, string> = new Map([
  ...[...FLAG_BY_NAME.keys()]
    .filter((name) => !['config-file', 'help', 'version'].includes(name))
    .map((name) => [name, name] as const),
  ...Object.entries(SECTION_KEYS),
]);

/** All section paths. */
const SECTIONS = new Set(
  Object.keys(SECTION_KEYS).flatMap((key) => {
    const parts = key.split('.');
    return parts.slice(1).map((_, i) => parts.slice(0, i + 1).join('.'));
  }),
);

export interface FileListeners {
  /** Called for each unrecognized key in the configuration file. */
  readonly onIgnoredKey?: (key: string) => void;
  /** Called if the configuration file sets nothing. Its path is '' for `--config-file=`. */
  readonly onEmptyFile?: (path: string) => void;
}

/** @throws ConfigError */
export function flagsFromFile(
  path: string,
  { onIgnoredKey, onEmptyFile }: FileListeners = {},
): Map<string, string> {
  const values = new Map<string, string>();
  const read = (section: string, content: object): void => {
    for (const [name, value] of Object.entries(content)) {
      // Keys are case-insensitive, as in Go's encoding/json.
      const key = `${section}${name.toLowerCase()}`;
      const flag = FLAG_BY_KEY.get(key);
      const spec = flag === undefined ? FORMER_BY_NAME.get(key) : FLAG_BY_NAME.get(flag);
      if (spec !== undefined) {
        if (value === null) values.delete(spec.name);
        else values.set(spec.name, textOf(path, spec, value));
      } else if (SECTIONS.has(key)) {
        if (value !== null) read(`${key}.`, mappingOf(`${path}: ${key}`, value));
      } else {
        rejectMisspelled(path, section, name);
        const space = nameOfUnusualSpace(name);
        onIgnoredKey?.(`${section}${name}${space === undefined ? '' : `, which has ${space}`}`);
      }
    }
  };
  const text = readConfigFile(path);
  blamingSpaces(
    { text, path },
    (message) => new ConfigError(message),
    () => read('', mappingOf(path, parseConfigFile(text, path) ?? {})),
  );
  if (values.size === 0) onEmptyFile?.(path);
  // Unlike the command line, a file may set listen-client-urls without this key.
  const advertised = 'advertise-client-urls';
  const fallback = FLAG_BY_NAME.get(advertised)?.fallback;
  if (fallback !== undefined && !values.has(advertised)) values.set(advertised, fallback);
  return values;
}

function readConfigFile(path: string): string {
  try {
    return withLineFeeds(readTextFileSync(path, 'configuration'));
  } catch (error) {
    throw new ConfigError(`cannot read the configuration file: ${messageOf(error)}`);
  }
}

function parseConfigFile(text: string, path: string): unknown {
  try {
    return parseGoYaml(text);
  } catch (error) {
    throw new ConfigError(`${path} is not valid YAML: ${String(error)}`);
  }
}

function mappingOf(place: string, value: unknown): object {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  throw new ConfigError(`${place} must be a mapping of keys to values`);
}

function rejectMisspelled(path: string, section: string, name: string): void {
  const bare = (key: string): string => key.toLowerCase().replaceAll(/[-_ ]/g, '');
  const siblings = [...FLAG_BY_KEY.keys(), ...SECTIONS]
    .filter((key) => key.startsWith(section))
    .map((key) => key.slice(section.length));
  const meant = siblings.find((key) => isOneEditAway(bare(key), bare(name)));
  if (meant === undefined) return;
  const place = section === '' ? '' : ` in ${section.slice(0, -1)}`;
  throw new ConfigError(
    `${path}: unknown key ${JSON.stringify(name)}${place}; did you mean ${JSON.stringify(meant)}?`,
  );
}

function textOf(path: string, spec: Pick<FlagSpec, 'name' | 'kind'>, value: unknown): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  // A bare number for a duration means nanoseconds, like Go's time.Duration in JSON.
  if (spec.kind === 'duration' && isNumber) return `${value}ns`;
  if (isNumber || typeof value === 'string' || typeof value === 'boolean') return String(value);
  throw new ConfigError(`${path}: ${spec.name} must be a single value`);
}
