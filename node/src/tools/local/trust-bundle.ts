// local.trustBundle: further CAs for the client port and for clients, such as that of a standby.
// pki/ca.crt keeps only the cluster's own CAs, so two clusters can name each other's file, and a
// rotation of one reaches the other.
import { existsSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { bundleOf } from '../../foundation/pki/index.ts';
import { readableCertificates } from '../../operations/rotation/index.ts';
import { PUBLIC_MODE, readIfThere, writeAtomically } from './files.ts';
import type { Paths } from './paths.ts';

/** For the other cluster to read ca.crt, and for its members to reload their files. */
const PASSING_ON_MS = 5000;

/** The cluster's own CAs and the further ones. */
export const combinedCaFile = (paths: Paths): string => join(paths.pki, 'trusted.crt');
/** The further CAs as last read, because the other directory may be lost with its cluster. */
const copyFile = (paths: Paths): string => join(paths.pki, 'bundle.crt');

export const trustedCaFile = (paths: Paths): string =>
  existsSync(combinedCaFile(paths)) ? combinedCaFile(paths) : paths.caFile;

/**
 * Brings trusted.crt up to date. Never throws, because the previous file still works.
 * @returns whether it has changed
 */
export function refreshTrust(paths: Paths, { local: { trustBundle } }: ClusterConfig): boolean {
  try {
    const own = readIfThere(paths.caFile);
    // Once it exists, running programs read trusted.crt, so it stays without the setting.
    if (own === undefined || (trustBundle === '' && !existsSync(combinedCaFile(paths))))
      return false;
    if (trustBundle === '') rmSync(copyFile(paths), { force: true });
    const further = trustBundle === '' ? '' : casIn(paths.resolve(trustBundle));
    if (further !== '') update(copyFile(paths), further);
    return update(combinedCaFile(paths), own + (readIfThere(copyFile(paths)) ?? ''));
  } catch {
    return false;
  }
}

/** Why no further CA is trusted although the configuration names a file, or undefined. */
export function trustProblem(paths: Paths, { local }: ClusterConfig): string | undefined {
  if (local.trustBundle === '' || existsSync(copyFile(paths))) return undefined;
  return `local.trustBundle: waiting until ${local.trustBundle} exists and contains a certificate`;
}

/** Whether the other cluster may not have loaded the last change of ca.crt yet. */
export const isPassingOn = (paths: Paths, { local }: ClusterConfig): boolean =>
  local.trustBundle !== '' && Math.abs(Date.now() - statSync(paths.caFile).mtimeMs) < PASSING_ON_MS;

function casIn(file: string): string {
  try {
    return bundleOf(readableCertificates(readIfThere(file)));
  } catch {
    return '';
  }
}

function update(file: string, text: string): boolean {
  if (readIfThere(file) === text) return false;
  writeAtomically(file, text, PUBLIC_MODE);
  return true;
}
