// The identity of a local cluster. It is stored next to the members' data, so a restore keeps it.
import { randomBytes } from 'node:crypto';
import {
  installationText,
  parseInstallation,
  type Installation,
  type NamedInstallation,
} from '../../foundation/base/index.ts';
import { Problem } from '../terminal/problem.ts';
import { PRIVATE_MODE, readIfThere, writeAtomically } from './files.ts';
import type { Paths } from './paths.ts';
import type { ClusterState } from './state.ts';

/**
 * @param isNew the directory has no cluster yet
 * @returns the ID of the installation
 * @throws Problem if the file is corrupt
 */
export function ensureInstallation({ installationFile }: Paths, isNew: boolean): string {
  const stored = isNew ? undefined : readIfThere(installationFile)?.trim();
  const id = stored ?? randomBytes(8).toString('hex');
  if (parseInstallation(`${id}.0`) === undefined)
    throw new Problem(
      `${installationFile} is corrupt: it must have 16 hexadecimal digits. Restore it, or delete it to give the cluster a new identity, which its standbys and tokens do not know.`,
    );
  if (stored === undefined) writeAtomically(installationFile, `${id}\n`, PRIVATE_MODE);
  return id;
}

export const installationIn = ({ standby }: ClusterState, id: string): Installation => ({
  id,
  epoch: standby?.epoch ?? 0,
});

export interface InstalledCluster {
  readonly state: ClusterState;
  readonly installationId: string;
  /** Members that start while this is set step down before they serve. */
  replacedBy: NamedInstallation | undefined;
}

export function roleFlags({ state, installationId, replacedBy }: InstalledCluster): string[] {
  const installation = `--installation=${installationText(installationIn(state, installationId))}`;
  if (replacedBy === undefined) return [installation];
  const { name, id } = replacedBy;
  return [installation, `--replaced-by=${id === undefined ? name : `${name}@${id}`}`];
}
