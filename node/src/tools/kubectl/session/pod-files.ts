// Copies what a member pod mounts for its commands: the TLS policy, credentials and backup status.
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  CONFIG_MAPS,
  SECRETS,
  isKubernetesError,
  type KubernetesApi,
} from '../../../operations/kubernetes/index.ts';
import { writeAtomically } from '../../../foundation/platform/atomic-file.ts';
import { Problem } from '../../terminal/problem.ts';

interface Source {
  readonly name: string;
  readonly items?: readonly { readonly key: string; readonly path: string }[];
}

interface Projection {
  readonly secret?: Source;
  readonly configMap?: Source;
}

export interface PodVolume extends Pick<Projection, 'configMap'> {
  readonly name: string;
  readonly projected?: { readonly sources: readonly Projection[] };
}

export interface Copy {
  readonly api: Pick<KubernetesApi, 'find'>;
  readonly namespace: string;
  /** Gets a directory for each volume. */
  readonly directory: string;
}

/**
 * Reads only the Secrets that the command needs.
 * @param isPeer it connects to the peer port
 * @throws Problem if the user may not read one of them
 */
export async function copyPodFiles(copy: Copy, volumes: readonly PodVolume[], isPeer: boolean) {
  const copyFrom = (name: string, isWanted: (path: string) => boolean) =>
    copyVolume(copy, volumes.find((one) => one.name === name) ?? { name }, isWanted);
  const isServers = (path: string): boolean => path.startsWith('server/');
  await Promise.all([
    copyFrom('tls', (path) => !isServers(path) && (isPeer || !path.startsWith('peer/'))),
    copyFrom('backup-status', () => true),
  ]);
  // As in the pod, the member's own certificate stands in for a missing client certificate.
  if (!existsSync(join(copy.directory, 'tls/client/tls.crt'))) await copyFrom('tls', isServers);
}

async function copyVolume(
  copy: Copy,
  { name, configMap, projected }: PodVolume,
  isWanted: (path: string) => boolean,
): Promise<void> {
  const sources = projected?.sources ?? (configMap ? [{ configMap }] : []);
  await Promise.all(
    sources.map(async (projection) => {
      const source = projection.secret ?? projection.configMap;
      if (source === undefined || source.items?.some(({ path }) => isWanted(path)) === false)
        return;
      const data = await dataOf(copy, source.name, projection.secret !== undefined);
      const all = Object.keys(data).map((key) => ({ key, path: key }));
      for (const { key, path } of source.items ?? all) {
        const content = data[key];
        if (content === undefined) continue;
        const file = join(copy.directory, name, path);
        mkdirSync(dirname(file), { recursive: true });
        writeAtomically(
          file,
          projection.secret ? Buffer.from(content, 'base64').toString() : content,
          0o600,
        );
      }
    }),
  );
}

/** Empty if the object does not exist. */
async function dataOf({ api, namespace }: Copy, name: string, isSecret: boolean) {
  try {
    const place = { namespace, name };
    const found = await (isSecret ? api.find(SECRETS, place) : api.find(CONFIG_MAPS, place));
    return found?.data ?? {};
  } catch (error) {
    if (!isKubernetesError(error) || error.status !== 403) throw error;
    throw new Problem(
      `Cannot read ${isSecret ? 'Secret' : 'ConfigMap'} ${name}, which the plugin needs to connect to the members. Ask for the permission \`get\` for it in namespace ${namespace}.`,
    );
  }
}
