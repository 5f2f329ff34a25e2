// All checks and setup that must succeed before the first member starts.
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { messageOf } from '../../foundation/base/index.ts';
import { LockedError, realWorld, commandLineFor } from '../../foundation/platform/index.ts';
import { CLUSTER_TEMPLATE } from '../../operations/cluster-config/file.ts';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { bootstrapCluster, needsBootstrap, requireNoBackups } from './restore-before-start.ts';
import { CONFIG_NAME, checkFlags, conflictsWithState, parseLocalConfig } from './config-watch.ts';
import { PUBLIC_MODE, readConfigIfThere, writeAtomically } from './files.ts';
import { ensureInstallation } from './installation.ts';
import type { Notices } from './notices.ts';
import type { Paths } from './paths.ts';
import { ensureCertificates } from './pki.ts';
import { checkPorts } from './ports.ts';
import { Problem } from '../terminal/problem.ts';
import { stopProcesses, readRun, removeRun, runningMembers } from './run-file.ts';
import {
  isStandby,
  newState,
  readState,
  replaceLost,
  requireState,
  writeState,
  type ClusterState,
} from './state.ts';

export interface Prepared {
  readonly config: ClusterConfig;
  /** The contents of cluster.yaml. */
  readonly configText: string;
  readonly state: ClusterState;
  readonly installationId: string;
  /** Excludes other supervisors until it is released or this process exits. */
  readonly lock: { release(): Promise<void> };
}

/** @throws Problem or ConfigFileError, in which case nothing has been started */
export async function prepare(paths: Paths, notices: Notices): Promise<Prepared> {
  const configText = ensureConfigFile(paths, notices);
  const config = parseLocalConfig(configText);
  fs.mkdirSync(paths.root, { recursive: true, mode: 0o700 });
  const lock = await takeLock(paths);
  try {
    const ignoreFile = join(paths.root, '.gitignore');
    if (!fs.existsSync(ignoreFile)) writeAtomically(ignoreFile, '*\n', PUBLIC_MODE);
    const found = readState(paths);
    const isRestored = needsBootstrap(paths, config, found);
    if (found === undefined && !isRestored) await requireNoBackups(paths, config);
    if (found !== undefined) {
      const problems = conflictsWithState(configText, found, config);
      if (problems.length > 0) throw new Problem(problems.join('\n'));
      const isComplete = isRestored || (await hasSmallerCluster(paths, found));
      for (const name of isComplete ? [] : replaceLost(paths, found))
        notices.warn(`the data directory of ${name} is missing; replacing it with a new member`);
    }
    await stopOrphans(paths, notices);
    const token = `${config.name}-${randomBytes(4).toString('hex')}`;
    const state =
      found === undefined || isRestored
        ? newState(config, token)
        : await withCurrentData(paths, config, found, notices);
    checkFlags(paths, configText, state, config);
    await checkPorts(state, state.members);
    for (const directory of [paths.members, paths.logs])
      fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    await issueCertificates(paths, notices, config, state, found !== undefined);
    const installationId = ensureInstallation(paths, found === undefined);
    if (isRestored) await bootstrapCluster(paths, config, state, notices);
    else if (found === undefined) writeState(paths, state);
    return { config, configText, state, installationId, lock };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

async function hasSmallerCluster(paths: Paths, state: ClusterState): Promise<boolean> {
  if (!state.founded || isStandby(state)) return false;
  if (state.members.every(({ name }) => fs.existsSync(paths.dataDir(name)))) return false;
  return (await import('./older-data.ts')).predateScaleUp(paths, state);
}

async function withCurrentData(
  paths: Paths,
  config: ClusterConfig,
  state: ClusterState,
  notices: Notices,
): Promise<ClusterState> {
  if (!state.founded || isStandby(state)) return state;
  // This module is loaded on demand, because a first start does not need the storage code.
  const { continueFromOlderData } = await import('./older-data.ts');
  return (await continueFromOlderData(paths, config, state, notices)) ? requireState(paths) : state;
}

/** Issues any certificates that are due. */
export async function issueCertificates(
  paths: Paths,
  notices: Notices,
  config: ClusterConfig,
  state: ClusterState,
  exists: boolean,
): Promise<void> {
  if (state.tls === 'plain') return;
  const members = state.members.map((member) => member.name);
  // Deleting the directory is how a user requests a new CA.
  const hasPki = exists && fs.existsSync(paths.pki);
  const issued = await ensureCertificates({
    paths,
    config,
    members,
    exists: hasPki,
    now: new Date(),
  });
  if (!exists && issued.length > 0) notices.done('CA and certificates issued in .binnacle/pki');
  else for (const line of issued) notices.done(line);
}

/**
 * Creates the file on the first start only, because the defaults could change an existing cluster.
 */
function ensureConfigFile(paths: Paths, notices: Notices): string {
  const text = readConfigFile(paths);
  if (text !== undefined && text.trim() !== '') return text;
  const count = readState(paths)?.members.length;
  if (count !== undefined)
    throw new Problem(
      `${CONFIG_NAME} is ${text === undefined ? 'missing' : 'empty'}, but there is a cluster in .binnacle. ` +
        `Restore the file, or recreate it with \`members: ${count}\` and any other settings that you changed.`,
    );
  writeAtomically(paths.configFile, CLUSTER_TEMPLATE, PUBLIC_MODE);
  notices.done(`${basename(paths.configFile)} created: three members with mTLS`);
  return CLUSTER_TEMPLATE;
}

function readConfigFile(paths: Paths): string | undefined {
  try {
    return readConfigIfThere(paths.configFile);
  } catch (error) {
    throw new Problem(`${CONFIG_NAME} cannot be read: ${messageOf(error)}`);
  }
}

async function takeLock(paths: Paths): Promise<{ release(): Promise<void> }> {
  try {
    return await realWorld().disk.lock(paths.lockFile);
  } catch (error) {
    if (!(error instanceof LockedError)) throw error;
    const owner = error.processId === undefined ? '' : ` (process ${error.processId})`;
    throw new Problem(
      `This cluster is already running${owner}. Check it with \`${commandLineFor('up --status')}\`; stop it with \`${commandLineFor('up --stop')}\`.`,
    );
  }
}

async function stopOrphans(paths: Paths, notices: Notices): Promise<void> {
  const left = runningMembers(paths, readRun(paths));
  if (left.size > 0) {
    const names = [...left].map(([name, pid]) => `${name} (process ${pid})`).join(', ');
    notices.warn(`the previous run was interrupted and left ${names} running; stopping them first`);
    await stopProcesses([...left.values()]);
  }
  removeRun(paths);
}
