// Resolves the settings of a backup command. A flag overrides the configuration, which is the first
// that exists of: the kit's job file, the backup pod of a control plane node, and the cluster.yaml
// of a local cluster. settings.test.ts has the cases as a table.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  COMPRESSIONS,
  DEFAULT_SETTINGS,
  DEFAULT_WINDOW,
  kitDestination,
  namesSamePlace,
  type BackupSettings,
  type Retention,
} from '../../../operations/backup/index.ts';
import { URL_FORMS } from '../../../operations/backup/destinations/urls.ts';
import { localCluster } from '../../../operations/cluster-access/local-cluster.ts';
import { nodeBackup, type NodeBackup } from '../../../operations/kubeadm/index.ts';
import type {
  KitBackup,
  KitLoosening,
  SelectedKit,
} from '../../../operations/cluster-config/index.ts';
import { workingDirectory } from '../../../foundation/platform/process/invocation.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { useNodeCredentials } from '../kubeadm/defaults.ts';
import { hasEndpointOf } from './cluster.ts';
import { ALLOW_SHORTER_RETENTION, ALLOW_UNENCRYPTED, COMPRESSION, RETIRE_KEY } from './flags.ts';
import { KEY_FILE } from '../../terminal/point-flags.ts';

/**
 * What the command does at the destination, which decides how much of cluster.yaml applies.
 * `named-only` is for commands that never default to the destination of a local cluster.
 */
export type Use = 'read' | 'save' | 'named-only';

export class NoDestinationError extends UsageError {}

type Configured = Partial<BackupSettings> & { readonly allowsShorter?: boolean };

/**
 * @param given the destination on the command line, or ''
 * @throws UsageError, InvalidFlagError, ConfigFileError
 */
export async function settingsOf(
  given: string,
  flags: Flags,
  kit: SelectedKit | undefined,
  use: Use = 'read',
): Promise<BackupSettings> {
  const node = nodeBackup();
  if (node !== undefined) useNodeCredentials(node);
  const { allowsShorter, ...found } = await configured(given, flags, { kit, node }, use);
  const base = { ...DEFAULT_SETTINGS, ...found };
  const url = given || base.url;
  if (url === undefined)
    throw new NoDestinationError(`no backup destination specified: use a directory, ${URL_FORMS}`);

  const keyFiles = flags.all(KEY_FILE.name).filter((path) => path !== '');
  const name = flags.text('cluster-name') || (kit?.name ?? node?.clusterName);
  const isSet = (flag: string): boolean => flags.isGiven(flag) && flags.bool(flag);
  const retention = retentionOf(flags, base.retention);
  const isAllExplicit = allowsShorter === true || isSet(ALLOW_SHORTER_RETENTION.name);
  const retiredKeyIds = flags.isGiven(RETIRE_KEY.name) ? flags.all(RETIRE_KEY.name) : [];
  return {
    ...base,
    url,
    owner: name === undefined ? undefined : { name, namespace: kit?.namespace },
    retention,
    explicit: isAllExplicit
      ? ['count', 'days', 'window']
      : explicitOf(flags, retention, base.isConfigured),
    verifies: base.verifies && !isSet('skip-verify'),
    ...(keyFiles.length > 0 && { keyFiles }),
    ...(isSet(ALLOW_UNENCRYPTED.name) && { allowsUnencrypted: true }),
    ...(retiredKeyIds.length > 0 && {
      retiredKeyIds: [...(base.retiredKeyIds ?? []), ...retiredKeyIds],
    }),
    ...(flags.isGiven(COMPRESSION.name) && {
      compression: flags.choice(COMPRESSION.name, COMPRESSIONS),
    }),
    ...(flags.isGiven('status-file') && { statusFile: flags.text('status-file') }),
  };
}

function retentionOf(flags: Flags, configured: Retention): Retention {
  const count = flags.isGiven('keep') ? flags.number('keep') : configured.count;
  const days = flags.isGiven('keep-days') ? flags.number('keep-days') : configured.days;
  if (count < 0 || days < 0) throw new UsageError('--keep and --keep-days must not be negative');
  return { count, days };
}

/**
 * A default value is never explicit, even as a flag: installers pass it for a setting that is
 * absent. Nor is the retention that is configured for another destination.
 */
function explicitOf(flags: Flags, retention: Retention, isConfigured: boolean) {
  const isChosen = (field: keyof Retention, flag: string): boolean =>
    (isConfigured || flags.isGiven(flag)) && retention[field] !== DEFAULT_SETTINGS.retention[field];
  return [
    isChosen('count', 'keep') && ('count' as const),
    isChosen('days', 'keep-days') && ('days' as const),
    flags.isGiven('window') && flags.text('window') !== DEFAULT_WINDOW && ('window' as const),
  ].filter((name) => name !== false);
}

/** What applies only at the destination that the configuration names. */
function atOwnDestination(backup: KitLoosening): Configured {
  return {
    isConfigured: true,
    ...(backup.allowShorterRetention && { allowsShorter: true }),
    ...(backup.allowUnencrypted && { allowsUnencrypted: true }),
    ...(backup.retiredKeys && { retiredKeyIds: backup.retiredKeys }),
  };
}

async function configured(
  given: string,
  flags: Flags,
  { kit, node }: { kit: SelectedKit | undefined; node: NodeBackup | undefined },
  use: Use,
): Promise<Configured> {
  if (kit?.backup) return { ...ofKit(kit.backup, given), ...otherOf(kit) };
  if (node !== undefined) return ofNode(node, given);
  if (kit !== undefined || !(await isOfLocalCluster(flags))) return {};
  if (given === '' && use !== 'named-only') return ofLocalCluster(flags);
  return ofLocalClusterAt(given, flags, use);
}

const keyFilesOf = (path = ''): string[] => (path === '' ? [] : [path]);

function ofKit(backup: KitBackup, given: string): Configured {
  const url = kitDestination(backup);
  const isOwnDestination = given === '' || namesSamePlace(given, url);
  return {
    url,
    keyFiles: keyFilesOf(backup.encryptionKeyFile),
    compression: backup.compression,
    retention: backup.retention,
    verifies: backup.verify,
    prunesWhenFull: isOwnDestination && backup.pruneWhenFull === true,
    ...(isOwnDestination && atOwnDestination(backup)),
  };
}

function otherOf(kit: SelectedKit): Configured {
  const other = kit.isSecondary ? kit.firstBackup : kit.secondaryBackup;
  if (!other) return {};
  const statusConfigMap = { namespace: kit.namespace, name: `${kit.name}-backup-status` };
  return { other: { url: kitDestination(other), isSecondary: !kit.isSecondary, statusConfigMap } };
}

function ofNode(node: NodeBackup, given: string): Configured {
  const { destination: url, compression, retention, statusFile } = node;
  const isOwnDestination = given === '' || namesSamePlace(given, url);
  return {
    url,
    keyFiles: keyFilesOf(node.keyFile),
    compression,
    retention,
    ...(isOwnDestination && { statusFile, isConfigured: true }),
  };
}

async function isOfLocalCluster(flags: Flags): Promise<boolean> {
  const cluster = await localCluster(workingDirectory()).catch(() => undefined);
  if (cluster === undefined) return false;
  const endpoints = flags.isGiven('endpoints') ? flags.list('endpoints') : [];
  return endpoints.length === 0 || hasEndpointOf(cluster, endpoints);
}

/** Loaded on demand, because commands outside a local cluster do not need the schema. */
async function readLocalBackups() {
  const { localBackups } = await import('../local-commands.ts');
  return localBackups(workingDirectory());
}

/** Unlike the other sources, cluster.yaml yields to an empty key file and `--skip-verify=false`. */
async function ofLocalCluster(flags: Flags): Promise<Configured> {
  const { url, keyFile, backup, stateDirectory, notes } = await readLocalBackups();
  for (const line of notes) note(line);
  return {
    url,
    keyFiles: flags.isGiven(KEY_FILE.name) ? [] : keyFilesOf(keyFile),
    compression: backup.compression,
    retention: backup.retention,
    verifies: backup.verify || flags.isGiven('skip-verify'),
    statusFile: join(stateDirectory, DEFAULT_SETTINGS.statusFile),
    ...atOwnDestination(backup),
  };
}

/** A named destination gets the key and the compression of cluster.yaml, and its own also the policy. */
async function ofLocalClusterAt(given: string, flags: Flags, use: Use): Promise<Configured> {
  // The command needs nothing from cluster.yaml, so an invalid one must not stop a backup.
  const local = await readLocalBackups().catch(() => undefined);
  if (local === undefined) return {};
  const isOwn = given !== '' && namesSamePlace(given, local.url);
  // Reading needs no key unless the backups are encrypted, and then reports which one.
  const usesKey = !flags.isGiven(KEY_FILE.name) && (use === 'save' || existsSync(local.keyFile));
  return {
    compression: local.backup.compression,
    keyFiles: usesKey ? keyFilesOf(local.keyFile) : [],
    ...(isOwn && { retention: local.backup.retention, ...atOwnDestination(local.backup) }),
  };
}
