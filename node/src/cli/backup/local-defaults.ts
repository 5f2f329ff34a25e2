// In the directory of a local cluster, backups and restores default to the settings in
// cluster.yaml.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { localCluster } from '../../cluster-access/local-cluster.ts';
import { nodeBackup } from '../../kubeadm/backup-settings.ts';
import { workingDirectory } from '../../platform/process/invocation.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { hasEndpointOf, kitFile } from './settings.ts';

/**
 * @param given the destination on the command line, or ''
 * @throws ConfigFileError if the destination is needed from an invalid cluster.yaml
 */
export async function withLocalBackups(
  given: string,
  flags: Flags,
  use: 'read' | 'save' = 'read',
  directory = workingDirectory(),
): Promise<[destination: string, flags: Flags]> {
  const cluster = await localCluster(directory).catch(() => undefined);
  const endpoints = flags.list('endpoints');
  const isLocal = cluster && (endpoints.length === 0 || hasEndpointOf(cluster, endpoints));
  if (!isLocal || nodeBackup() || (await kitFile())) return [given, flags];
  const { localBackups } = await import('../local-commands.ts');
  const own = await localBackups(directory).catch((error: unknown) => {
    if (given === '') throw error;
  });
  if (own === undefined) return [given, flags];
  const key = { 'encryption-key-file': own.keyFile };
  if (given === '') {
    for (const line of own.notes) note(line);
    return [own.url, flags.withDefaults({ ...own.flags, ...key })];
  }
  if (!existsSync(own.keyFile) || flags.isGiven('encryption-key-file')) return [given, flags];
  // Scripts that name a destination may restore its backups where the key is not available.
  if (use === 'save')
    note('this backup is not encrypted; omit the destination, or set --encryption-key-file');
  const readsOwn = use === 'read' && [given, resolve(directory, given)].includes(own.url);
  return [given, readsOwn ? flags.withDefaults(key) : flags];
}
