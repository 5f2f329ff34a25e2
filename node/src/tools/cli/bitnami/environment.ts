// Translates the environment of Bitnami's etcd image into the member's.
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { messageOf } from '../../../foundation/base/index.ts';
import { ConfigError } from '../../../store/server-flags/index.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const DATA_DIR = '/bitnami/etcd/data';
const CONFIG_FILE = '/opt/bitnami/etcd/conf/etcd.yaml';
const DEFAULTS = {
  ETCD_DATA_DIR: DATA_DIR,
  ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
  ETCD_ADVERTISE_CLIENT_URLS: 'http://127.0.0.1:2379',
};
const RESTORE =
  'Remove it, and restore a snapshot with `etcdutl snapshot restore` before the start';
/** Rejected if they are turned on. */
const SWITCHES = ['ETCD_START_FROM_SNAPSHOT', 'ETCD_DISASTER_RECOVERY'];
/** Rejected if they are set. */
const SNAPSHOT_SETTINGS = [
  'ETCD_INIT_SNAPSHOT_FILENAME',
  'ETCD_INIT_SNAPSHOTS_DIR',
  'ETCD_SNAPSHOTS_DIR',
  'ETCD_SNAPSHOT_HISTORY_LIMIT',
];
const OWN = ['ETCD_ON_K8S', ...SWITCHES];
/** NAME_FILE overrides each of these with the contents of a file. */
const FROM_FILES = [
  'ETCD_ROOT_PASSWORD',
  ...OWN,
  ...SNAPSHOT_SETTINGS,
  'ALLOW_NONE_AUTHENTICATION',
  'ETCD_NAME',
  'ETCD_LOG_LEVEL',
  'ETCD_LISTEN_CLIENT_URLS',
  'ETCD_ADVERTISE_CLIENT_URLS',
  'ETCD_LISTEN_PEER_URLS',
  'ETCD_INITIAL_ADVERTISE_PEER_URLS',
  'ETCD_INITIAL_CLUSTER',
  'ETCD_INITIAL_CLUSTER_TOKEN',
  'ETCD_AUTO_TLS',
  'ETCD_PEER_AUTO_TLS',
  'ETCD_CERT_FILE',
  'ETCD_KEY_FILE',
  'ETCD_TRUSTED_CA_FILE',
  'ETCD_CLIENT_CERT_AUTH',
];

const isOn = (value = ''): boolean => /^(1|yes|true)$/i.test(value);

/**
 * Reads the NAME_FILE variables and adds the defaults. Applying it again changes nothing.
 * @throws ConfigError for a variable that the image does not support
 */
export function resolveEnvironment(
  given: Environment,
  exists: (path: string) => boolean = existsSync,
): Environment {
  const result: Record<string, string | undefined> = { ...given };
  for (const name of FROM_FILES) {
    const path = result[`${name}_FILE`];
    delete result[`${name}_FILE`];
    if (path) result[name] = readValue(`${name}_FILE`, path);
  }
  rejectUnsupported(result);
  for (const [name, value] of Object.entries(DEFAULTS)) result[name] ||= value;
  if (exists(CONFIG_FILE)) result['ETCD_CONFIG_FILE'] = CONFIG_FILE;
  const dataDir = resolve(result['ETCD_DATA_DIR'] ?? DATA_DIR);
  if (dataDir !== DATA_DIR && exists(join(DATA_DIR, 'member')))
    throw new ConfigError(
      `ETCD_DATA_DIR is ${dataDir}, but the data is in ${DATA_DIR}, because Bitnami's image ignores that variable. Remove it`,
    );
  return result;
}

function readValue(variable: string, path: string): string {
  try {
    return readFileSync(path, 'utf8').replace(/\n+$/, '');
  } catch (error) {
    throw new ConfigError(
      `cannot read ${variable}: ${messageOf(error)}. Mount the file, and make it readable by the container's user`,
    );
  }
}

function rejectUnsupported(environment: Environment): void {
  for (const [name, value] of Object.entries(environment)) {
    if (!value) continue;
    const reject = (advice: string): never => {
      throw new ConfigError(`${name} is not supported by this image. ${advice}`);
    };
    if (SWITCHES.includes(name) ? isOn(value) : SNAPSHOT_SETTINGS.includes(name)) reject(RESTORE);
    if (name === 'ETCD_ON_K8S' && isOn(value))
      reject("Replace Bitnami's chart with Binnacle's (docs/tasks/migrate-from-bitnami.md)");
    // Ignoring them could turn TLS off.
    if (name.startsWith('ETCD_CFG_'))
      reject(`Use the ETCD_ variable of the same etcd flag, or mount ${CONFIG_FILE}`);
  }
}

/** @throws ConfigError unless the user has set a password, or has chosen to have none */
export function requireAuthenticationChoice(environment: Environment): void {
  if (environment['ETCD_ROOT_PASSWORD'] || isOn(environment['ALLOW_NONE_AUTHENTICATION'])) return;
  throw new ConfigError(
    'ETCD_ROOT_PASSWORD is empty or not set. Set it or ETCD_ROOT_PASSWORD_FILE, or set ALLOW_NONE_AUTHENTICATION=yes to run without authentication',
  );
}

/** Removes the variables that the member would report as unknown. */
export const forMember = (environment: Environment): Environment =>
  Object.fromEntries(Object.entries(environment).filter(([name]) => !OWN.includes(name)));
