// What became of cluster.yaml: whether it is applied, and which of its settings have no effect.
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../foundation/base/index.ts';
import { keysForKubernetes } from '../../operations/cluster-config/file.ts';
import {
  clusterShape,
  hasStandby,
  localEffectOf,
  noEffectWarnings,
  valueAt,
  type ClusterConfig,
} from '../../operations/cluster-config/index.ts';
import { usedGenerationText } from '../../operations/kubernetes/index.ts';
import { unusedBackupSettings } from './backup-location.ts';
import { readConfigIfThere } from './files.ts';
import type { Paths } from './paths.ts';
import { digestOf, readRotations } from './rotation-file.ts';
import { readRun, runningSupervisor, type ConfigStatus } from './run-file.ts';

/** Undefined if no supervisor is running, or its version does not report this. */
export async function readConfigStatus(paths: Paths): Promise<ConfigStatus | undefined> {
  const run = readRun(paths);
  if (!run?.configuration || !(await runningSupervisor(paths, run))) return undefined;
  try {
    const text = readConfigIfThere(paths.configFile);
    if (text === undefined) throw new Error(`${paths.configFile} is missing; restore it`);
    if (digestOf(text) === run.configDigest) return run.configuration;
    return { state: 'applying', details: ['the last edit has not been read yet'], notes: [] };
  } catch (error) {
    return { state: 'rejected', details: [messageOf(error)], notes: [] };
  }
}

/** One line for each setting that has no effect, or none yet. */
export function configNotes(paths: Paths, text: string, config: ClusterConfig, before = config) {
  const { tls, backup } = config;
  const defaults = clusterShape.parse({});
  const differs = (key: string, other: ClusterConfig) =>
    !isDeepStrictEqual(valueAt(config, key), valueAt(other, key));
  // Local backups do not depend on backup.enabled.
  const notes = noEffectWarnings({ ...config, backup: { ...backup, enabled: true } }).filter(
    (line) => localEffectOf(line.slice(0, line.indexOf(':'))),
  );
  const foreign = keysForKubernetes(text).join(', ');
  if (foreign !== '') notes.push(`${foreign}: for Kubernetes only; ignored in a local cluster`);
  notes.push(...unusedBackupSettings(paths, config));
  for (const kind of ['s3', 'azure', 'gcs'])
    if (kind !== backup.destination.kind && differs(`backup.destination.${kind}`, defaults))
      notes.push(`backup.destination.${kind}: has no effect unless kind is ${kind}`);
  if (differs('bootstrap', before)) notes.push('bootstrap: has no effect while a member has data');
  if (differs('backup.startEmpty', before))
    notes.push('backup.startEmpty: has no effect on a cluster that exists');
  if (!hasStandby(config) && differs('standby.from', defaults))
    notes.push('standby.from: has no effect unless destination.kind is set');
  if (config.standby.discardSuccessor !== '' && config.standby.promote === 'none')
    notes.push('standby.discardSuccessor: has no effect unless standby.promote is set');
  if (tls.mode === 'mutual') return [...notes, ...certificateNotes(paths, config, before)];
  for (const key of ['tls.caLifetimeDays', 'tls.certificateLifetimeDays'])
    if (differs(key, defaults)) notes.push(`${key}: has no effect with tls.mode: plain`);
  return notes;
}

function certificateNotes(paths: Paths, config: ClusterConfig, before: ClusterConfig): string[] {
  const { tls } = config;
  const old = before.tls;
  const used = readRotations(paths, before);
  const notes: string[] = [];
  for (const key of ['caGeneration', 'certificateGeneration'] as const)
    if (tls[key] < used[key] || (tls[key] === used[key] && tls[key] !== old[key]))
      notes.push(usedGenerationText(`tls.${key}`, used[key]));
  const defer = (what: string, key: 'caGeneration' | 'certificateGeneration') => {
    if (tls[key] <= used[key] && tls.caGeneration <= used.caGeneration)
      notes.push(`${what} has no effect until the next renewal; to apply it now, raise tls.${key}`);
  };
  if (tls.caLifetimeDays !== old.caLifetimeDays) defer('tls.caLifetimeDays:', 'caGeneration');
  if (tls.certificateLifetimeDays > old.certificateLifetimeDays)
    defer('tls.certificateLifetimeDays: an increase', 'certificateGeneration');
  if (old.extraSans.some((name) => !tls.extraSans.includes(name)))
    defer('tls.extraSans: a removal', 'certificateGeneration');
  return notes;
}
