// Reads the command line of a static pod: on the node from its manifest, and in the pod from
// process 1.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { workingDirectory } from '../../foundation/platform/process/invocation.ts';

export type PodFlags = ReadonlyMap<string, string>;

/** Where to look. Tests replace it. */
export interface NodePaths {
  readonly kubernetesDir: string;
  readonly commandLineFile: string;
  readonly workingDir: string;
}

export const KUBERNETES_DIR = '/etc/kubernetes';

export const nodePaths = (): NodePaths => ({
  kubernetesDir: process.env['BINNACLE_KUBERNETES_DIR'] || KUBERNETES_DIR,
  commandLineFile: '/proc/1/cmdline',
  workingDir: workingDirectory(),
});

/** A local cluster in the working directory takes precedence over the node's. */
export const hasLocalCluster = ({ workingDir }: NodePaths): boolean =>
  existsSync(join(workingDir, '.binnacle', 'state.json'));

/**
 * Returns no flags if the pod is not found.
 * @param marker a flag that tells this pod's process 1 from any other
 */
export function podFlags(paths: NodePaths, manifest: string, marker: string): PodFlags {
  const manifests = join(paths.kubernetesDir, 'manifests');
  const candidates = [
    textOf(paths.commandLineFile).split('\0'),
    listItems(textOf(join(manifests, manifest))),
    // The kubelet ignores this directory, so the manual moves the manifests of stopped pods there.
    listItems(textOf(join(manifests, '.stopped', manifest))),
  ];
  return candidates.map(flagsOf).find((flags) => flags.get(marker)) ?? new Map();
}

/** Empty if the file is missing, or if only root can read it. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/**
 * The flags in YAML block sequences, as kubeadm writes them. A YAML parser would slow down every
 * `etcdctl` probe.
 */
function listItems(yaml: string): string[] {
  const item = /^ *- +(?:"(--(?:[^"\\]|\\["\\])*)"|'(--(?:[^']|'')*)'|(--.*?))(?: +#.*)? *\r?$/gm;
  return [...yaml.matchAll(item)].map(
    ([, double, single, plain = '']) =>
      double?.replaceAll(/\\(.)/g, '$1') ?? single?.replaceAll("''", "'") ?? plain,
  );
}

function flagsOf(words: readonly string[]): PodFlags {
  const pairs = words.map((word) => /^--([\w-]+)(?:=(.*))?$/s.exec(word));
  return new Map(pairs.flatMap((pair) => (pair ? [[pair[1] ?? '', pair[2] ?? '']] : [])));
}
