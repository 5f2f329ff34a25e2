// Resolves the cluster and destination of a command from, in order: the command line, the kit's job
// file, the local cluster in the working directory, and the static pods of a control plane node.
import { URL_FORMS } from '../../backup/destinations/urls.ts';
import {
  COMPRESSIONS,
  kitDestination,
  readKeyFile,
  type Choice,
  type Compression,
  type Owner,
  type Retention,
  type SealingKey,
} from '../../backup/index.ts';
import { localCluster } from '../../cluster-access/local-cluster.ts';
import { kitCluster } from '../../cluster-access/kit-cluster.ts';
import type { ClusterAccess, ClusterTls } from '../../cluster-access/access.ts';
import { nodeBackup } from '../../kubeadm/backup-settings.ts';
import { nodeCluster, nodeDestination } from '../kubeadm/defaults.ts';
import type { KitFile, SelectedKit } from '../../kubernetes/index.ts';
import { readKitFile } from '../../kubernetes/kit-reader.ts';
import { backupSelector } from '../../terminal/arguments.ts';
import { UsageError } from '../../terminal/errors.ts';
import {
  boolFlag,
  intFlag,
  listFlag,
  repeatableFlag,
  textFlag,
  type FlagSpec,
  type Flags,
} from '../../terminal/flags.ts';
import { LOGIN_FLAGS, loginOf } from '../../terminal/login.ts';
import { workingDirectory } from '../../platform/process/invocation.ts';
import { timeOf } from './time.ts';

export const CLUSTER_FLAGS: readonly FlagSpec[] = [
  listFlag(
    'endpoints',
    '',
    'Comma-separated client URLs. Defaults to the local cluster in the current directory, or to the member of this control plane node.',
  ),
  textFlag('cacert', '', 'Path to the CA bundle used to verify server certificates.'),
  textFlag('cert', '', 'Path to the client TLS certificate file.'),
  textFlag('key', '', 'Path to the private key for --cert.'),
  ...LOGIN_FLAGS,
  textFlag(
    'cluster-name',
    '',
    'Cluster name that identifies its backups. Defaults to the name of the local or Kubernetes cluster.',
  ),
];

export const KEY_FILE = repeatableFlag(
  'encryption-key-file',
  'File with 32-byte AES-256-GCM keys: raw, or one per line in hex or base64. May be repeated. The last key encrypts; all decrypt.',
);

export const COMPRESSION: FlagSpec = {
  ...textFlag(
    'compression',
    'none',
    'Compression of new backups: none or zstd. Defaults to backup.compression where that is configured.',
  ),
  choices: COMPRESSIONS,
};

export const SECONDARY = boolFlag(
  'secondary',
  'Use backup.secondary instead of backup.destination. Only in a Job from CronJob NAME-secondary.',
);

export const RETENTION_FLAGS: readonly FlagSpec[] = [
  intFlag('keep', '28', 'Number of most recent backups to keep regardless of age.'),
  intFlag(
    'keep-days',
    '7',
    'Number of days to keep every backup. If this and --keep are both 0, backups are never deleted.',
  ),
];

/** @param revision the name of the flag that selects by revision */
export const choiceFlags = (revision: string): readonly FlagSpec[] => [
  boolFlag('latest', 'Use the newest verified backup. This is the default.'),
  textFlag('name', '', 'Use the backup with this name.'),
  textFlag(
    'time',
    '',
    'Use the newest verified backup taken at or before this time, for example 2026-11-21T07:00:00Z.',
  ),
  intFlag(revision, '', 'Use the newest verified backup at or below this revision.'),
  boolFlag('allow-unverified', 'Also consider backups that have not been verified.'),
];

/**
 * Like `kitFile`, but with --secondary, `backup` has the secondary's destination, key and
 * retention.
 * @throws KitFileError, UsageError
 */
export async function selectedKit(flags: Flags): Promise<SelectedKit | undefined> {
  const kit = await kitFile();
  if (!flags.bool(SECONDARY.name)) return kit;
  if (kit === undefined)
    throw new UsageError(
      '--secondary applies only on Kubernetes: use it with `kubectl binnacle`, or name the destination by its URL',
    );
  if (kit.secondaryBackup === undefined)
    throw new UsageError(
      '--secondary is set, but there is no secondary destination: set backup.secondary.destination and deploy',
    );
  return { ...kit, backup: kit.secondaryBackup, isSecondary: true };
}

/**
 * Returns undefined outside the kit's jobs.
 * @throws KitFileError
 */
export async function kitFile(): Promise<KitFile | undefined> {
  const path = process.env['BINNACLE_KIT_FILE'] ?? '';
  return path === '' ? undefined : readKitFile(path, process.env['POD_NAMESPACE']);
}

/** @throws UsageError if no cluster is specified or found */
export async function accessOf(flags: Flags, kit: KitFile | undefined): Promise<ClusterAccess> {
  const found = await clusterOf(flags, kit);
  const login = await loginOf(flags);
  const name = flags.text('cluster-name') || found.name;
  return { ...found, name, ...(Object.keys(login).length === 0 ? {} : { login }) };
}

async function clusterOf(flags: Flags, kit: KitFile | undefined): Promise<ClusterAccess> {
  const endpoints = flags.list('endpoints');
  const node = kit === undefined ? nodeCluster(flags) : undefined;
  if (node !== undefined) return node;
  if (endpoints.length > 0) return withLocalName(givenCluster(flags, endpoints), flags);
  if (kit !== undefined) return kitCluster(kit);
  const local = await localCluster(workingDirectory());
  if (local !== undefined) return local;
  throw new UsageError(
    'no cluster specified: set --endpoints, or run this command in the directory of a local cluster',
  );
}

/**
 * A local cluster keeps its name in a shell with the variables of `binnacle env`, also in another
 * directory.
 */
async function withLocalName(given: ClusterAccess, flags: Flags): Promise<ClusterAccess> {
  if (flags.text('cluster-name') !== '') return given;
  const [, ofCa] = /^(.*\/)\.binnacle\/pki\/ca\.crt$/.exec(flags.text('cacert')) ?? [];
  const local = await localCluster(ofCa ?? workingDirectory()).catch(() => undefined);
  if (local === undefined || !hasEndpointOf(local, given.endpoints)) return given;
  return { ...given, name: local.name, formerName: given.name };
}

/** One is enough, because the cluster may have been scaled since the endpoints were set. */
export function hasEndpointOf(cluster: ClusterAccess, endpoints: readonly string[]): boolean {
  const address = (url: string): string => url.replace(/^\w+:\/\//, '');
  return cluster.endpoints.some((url) => endpoints.map(address).includes(address(url)));
}

/** @param prefix precedes the flag names `cacert`, `cert` and `key` */
export function tlsPaths(flags: Flags, prefix = ''): ClusterTls['client'] {
  const path = (name: string): string => flags.text(prefix + name);
  const caFile = path('cacert');
  const certFile = path('cert');
  const keyFile = path('key');
  if ((certFile === '') !== (keyFile === ''))
    throw new UsageError(`--${prefix}cert and --${prefix}key must be used together`);
  return { ...(caFile !== '' && { caFile }), ...(certFile !== '' && { certFile, keyFile }) };
}

function givenCluster(flags: Flags, endpoints: readonly string[]): ClusterAccess {
  const tls = tlsPaths(flags);
  const isSecure =
    Object.keys(tls).length > 0 || endpoints.some((one) => one.startsWith('https://'));
  return {
    kind: 'endpoints',
    name: 'binnacle',
    endpoints,
    tls: isSecure ? { client: tls, peer: tls } : undefined,
  };
}

/**
 * Returns the destination URL.
 * @throws UsageError if none is specified
 */
export function destinationOf(given: string, kit: KitFile | undefined): string {
  const ofNode = nodeDestination();
  if (given !== '') return given;
  if (kit !== undefined && kit.backup !== null) return kitDestination(kit.backup);
  if (ofNode !== undefined) return ofNode;
  throw new UsageError(`no backup destination specified: use a directory, ${URL_FORMS}`);
}

export const prunesWhenFull = (url: string, kit: KitFile | undefined): boolean =>
  kit?.backup?.pruneWhenFull === true && url === kitDestination(kit.backup);

/** @throws BackupError Key */
export async function keyOf(
  flags: Flags,
  kit: KitFile | undefined,
): Promise<SealingKey | undefined> {
  const given = flags.all('encryption-key-file').filter((path) => path !== '');
  const local = flags.isGiven(KEY_FILE.name) ? '' : flags.text(KEY_FILE.name);
  const [path = kit?.backup?.encryptionKeyFile ?? nodeBackup()?.keyFile ?? local, ...more] = given;
  return path === '' ? undefined : readKeyFile(path, ...more);
}

/**
 * The flag overrides the kit's job file. `withLocalBackups` sets its default for a local cluster.
 * @throws InvalidFlagError
 */
export function compressionOf(flags: Flags, kit: KitFile | undefined): Compression {
  const configured = flags.isGiven(COMPRESSION.name)
    ? undefined
    : (kit?.backup ?? nodeBackup())?.compression;
  return configured ?? flags.choice(COMPRESSION.name, COMPRESSIONS);
}

/** Flags override the kit's job file. */
export function retentionOf(flags: Flags, kit: KitFile | undefined): Retention {
  const setting = (flag: string, configured: number | undefined): number =>
    flags.isGiven(flag) || configured === undefined ? flags.number(flag) : configured;
  const { retention } = kit?.backup ?? nodeBackup() ?? {};
  const count = setting('keep', retention?.count);
  const days = setting('keep-days', retention?.days);
  if (count < 0 || days < 0) throw new UsageError('--keep and --keep-days must not be negative');
  return { count, days };
}

/**
 * @param args the backup name, if the command takes it as an argument
 * @throws UsageError if the command line selects a backup in more than one way
 */
export function choiceOf(flags: Flags, revisionFlag: string, args: readonly string[] = []): Choice {
  const allowUnverified = flags.bool('allow-unverified');
  const selector = backupSelector(args, flags, ['name', 'time', revisionFlag]);
  if (selector === undefined) return { allowUnverified };
  if (flags.bool('latest'))
    throw new UsageError(`use only one of --latest, --name, --time and --${revisionFlag}`);
  const { flag, value } = selector;
  if (flag === 'name') return { name: value, allowUnverified };
  if (flag === revisionFlag) return { revision: flags.number(flag), allowUnverified };
  return { time: timeOf(flags, 'time'), allowUnverified };
}

/** The backup owner for commands that do not contact a cluster, or undefined if it is unknown. */
export function ownerOf(flags: Flags, kit: KitFile | undefined): Owner | undefined {
  const name = flags.text('cluster-name') || (kit?.name ?? nodeBackup()?.clusterName);
  return name === undefined ? undefined : { name, namespace: kit?.namespace };
}

/**
 * Returns '' if the argument is omitted.
 * @throws UsageError if it is an empty string
 */
export function destinationArgument([given]: readonly string[]): string {
  if (given === '')
    throw new UsageError('the destination is empty: specify a directory or the URL of a bucket');
  return given ?? '';
}

/**
 * A CronJob names its Jobs after the minute that they are scheduled for. A pod's name keeps only 58
 * characters of that, which cuts the end off for the secondary of a cluster with a long name.
 */
export function isStartedByHand(kit: KitFile | undefined): boolean {
  const pod = kit && process.env['POD_NAME'];
  return pod ? !/-(backup-\d{8}-|secondary-\d{7,8}-?)\w{5}$/.test(pod) : process.stdin.isTTY;
}
