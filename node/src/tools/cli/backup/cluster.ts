// Finds the cluster of a backup command from, in order: the command line, the kit's job file, the
// local cluster in the working directory, and the static pods of a control plane node.
import type { ClusterAccess, ClusterTls } from '../../../operations/cluster-access/index.ts';
import { kitCluster } from '../../../operations/cluster-access/kit-cluster.ts';
import { localCluster } from '../../../operations/cluster-access/local-cluster.ts';
import {
  readKitFile,
  type KitFile,
  type SelectedKit,
} from '../../../operations/cluster-config/index.ts';
import { workingDirectory } from '../../../foundation/platform/process/invocation.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { loginOf } from '../../terminal/login.ts';
import { nodeCluster } from '../kubeadm/defaults.ts';
import { SECONDARY } from '../../terminal/job-flags.ts';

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
  return { ...kit, backup: kit.secondaryBackup, firstBackup: kit.backup, isSecondary: true };
}

/**
 * Returns undefined outside the kit's jobs.
 * @throws KitFileError
 */
export async function kitFile(): Promise<KitFile | undefined> {
  const path = process.env['BINNACLE_KIT_FILE'] ?? '';
  return path === '' ? undefined : readKitFile(path, process.env['POD_NAMESPACE']);
}

/** @throws UsageError if no cluster is specified or found, unless that `isOptional` */
export async function accessOf(
  flags: Flags,
  kit: KitFile | undefined,
  { isOptional = false } = {},
): Promise<ClusterAccess> {
  const found = (await clusterOf(flags, kit)) ?? (isOptional ? givenCluster(flags, []) : undefined);
  if (found === undefined)
    throw new UsageError(
      'no cluster specified: set --endpoints, or run this command in the directory of a local cluster',
    );
  const login = await loginOf(flags);
  const name = flags.text('cluster-name') || found.name;
  return { ...found, name, ...(Object.keys(login).length === 0 ? {} : { login }) };
}

async function clusterOf(
  flags: Flags,
  kit: KitFile | undefined,
): Promise<ClusterAccess | undefined> {
  const endpoints = flags.list('endpoints');
  const node = kit === undefined ? nodeCluster(flags) : undefined;
  if (node !== undefined) return node;
  if (endpoints.length > 0) return withLocalName(givenCluster(flags, endpoints), flags);
  if (kit !== undefined) return kitCluster(kit);
  return localCluster(workingDirectory());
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
 * A CronJob names its Jobs after the minute that they are scheduled for. A pod's name keeps only 58
 * characters of that, which cuts the end off for the secondary of a cluster with a long name.
 */
export function isStartedByHand(kit: KitFile | undefined): boolean {
  const pod = kit && process.env['POD_NAME'];
  return pod ? !/-(backup-\d{8}-|secondary-\d{7,8}-?)\w{5}$/.test(pod) : process.stdin.isTTY;
}
