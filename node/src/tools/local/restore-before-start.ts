// A local cluster without data: bootstrap.from is restored before any member starts. Without that
// setting, the cluster starts empty only if it has no backups.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { serviceOf } from '../../operations/backup/destinations/urls.ts';
import { messageOf } from '../../foundation/base/index.ts';
import { dataPaths } from '../../store/server-flags/index.ts';
import { readClientState } from '../../store/server-flags/client-state.ts';
import { runRestore } from '../../operations/recovery/bootstrap-from/run-restore.ts';
import { hasClients, type ClusterConfig } from '../../operations/cluster-config/index.ts';
import { ownLocation, sourceLocation } from './backup-location.ts';
import { ensurePasswords } from './clients.ts';
import { accessTo, peerUrl } from './member-flags.ts';
import { childEnvironment } from './member-process.ts';
import type { Notices } from './notices.ts';
import { SERVER, type Paths } from './paths.ts';
import { Problem } from '../terminal/problem.ts';
import { writeState, type ClusterState } from './state.ts';

const hasEntries = (directory: string): boolean =>
  fs.existsSync(directory) && fs.readdirSync(directory).length > 0;

/** True when bootstrap.from is set and no member has data. */
export function needsBootstrap(
  paths: Paths,
  config: ClusterConfig,
  found: ClusterState | undefined,
): boolean {
  const hasData = found?.members.some(({ name }) => hasEntries(paths.dataDir(name))) ?? false;
  return config.bootstrap.from.destination.kind !== 'none' && !hasData;
}

/** @throws Problem if a new cluster's destination has backups of its name, or may have */
export async function requireNoBackups(paths: Paths, config: ClusterConfig): Promise<void> {
  const { name, backup, standby } = config;
  if (backup.startEmpty || standby.from.destination.kind !== 'none') return;
  const { url } = ownLocation(paths, config);
  // The backup code is loaded on demand, because most first starts do not need it.
  if (serviceOf(url) === undefined && !fs.existsSync(url)) return;
  const { earlierDataAt } = await import('../../operations/backup/earlier-data.ts');
  const orEmpty = 'To start empty, set backup.startEmpty: true in cluster.yaml.';
  const found = await earlierDataAt(url, { name }).catch((error: unknown) => {
    throw new Problem(
      `Not starting a new cluster, because it is unknown whether it has backups: ${messageOf(error)}\n${orEmpty}`,
    );
  });
  if (found === undefined) return;
  throw new Problem(
    `Not starting an empty cluster, because ${found}.\nTo restore it, add \`bootstrap: { from: { destination: { kind: backup } } }\` to cluster.yaml. ${orEmpty}`,
  );
}

/**
 * Restores the data of all members of the new `state`, and saves the state. The data appears in one
 * rename.
 * @throws Problem when the restore fails
 */
export async function bootstrapCluster(
  paths: Paths,
  config: ClusterConfig,
  state: ClusterState,
  notices: Notices,
): Promise<void> {
  const { stepDownFor } = config.standby;
  if (stepDownFor !== '')
    throw new Problem(
      `Not restoring bootstrap.from, because ${stepDownFor.split('@')[0]} may have taken over, and both clusters would serve. To follow it, replace bootstrap.from with standby.from. Otherwise, remove standby.stepDownFor.`,
    );
  const staging = join(paths.root, 'bootstrap');
  fs.rmSync(staging, { recursive: true, force: true });
  fs.mkdirSync(staging, { mode: 0o700 });
  notices.info('no member has data: restoring bootstrap.from');
  const { members, token } = state;
  try {
    await runRestore({
      command: [SERVER],
      flags: [
        ...(await sourceFlags(paths, config, notices)),
        // With declared clients, `restoreAccess` enables authentication.
        ...(hasClients(config) ? ['--disable-auth'] : []),
        // With one member, --data-dir is that member's own directory.
        `--data-dir=${members.length === 1 ? join(staging, members[0]?.name ?? '') : staging}`,
        `--initial-cluster=${members.map((each) => `${each.name}=${peerUrl(state, each)}`).join()}`,
        `--initial-cluster-token=${token}`,
      ],
      environment: childEnvironment(),
      onLine(line) {
        if (line !== '' && !line.includes(staging) && !line.startsWith('Error: '))
          notices.info(line);
      },
    });
    await restoreAccess(paths, config, state, staging);
  } catch (error) {
    fs.rmSync(staging, { recursive: true, force: true });
    throw new Problem(
      `Failed to restore bootstrap.from, so no member was started: ${messageOf(error)}\nCorrect bootstrap.from in cluster.yaml, or replace it with backup.startEmpty: true to start an empty cluster.`,
    );
  }
  state.founded = true;
  writeState(paths, state);
  if (hasEntries(paths.members)) {
    fs.mkdirSync(paths.removed, { recursive: true, mode: 0o700 });
    fs.renameSync(paths.members, join(paths.removed, `members-${Date.now()}`));
  }
  fs.renameSync(staging, paths.members);
}

async function restoreAccess(
  paths: Paths,
  config: ClusterConfig,
  state: ClusterState,
  staging: string,
): Promise<void> {
  const { editDatabase } = await import('../../operations/recovery/access/edit-database.ts');
  if (hasClients(config)) ensurePasswords(paths, state);
  const access = {
    hasClients: hasClients(config),
    ledger: readClientState(paths.root).ledger,
    login: accessTo(paths, state).login,
    certificateUser: state.tls === 'mutual' ? 'root' : undefined,
    saltSeed: state.token,
  };
  for (const { name } of state.members)
    await editDatabase(dataPaths({ dataDir: join(staging, name), walDir: '' }).database, access);
}

async function sourceFlags(
  paths: Paths,
  config: ClusterConfig,
  notices: Notices,
): Promise<readonly string[]> {
  // This module is loaded on demand, because other starts do not need the backup code.
  const { bootstrapSource } = await import('../../operations/recovery/bootstrap-from/source.ts');
  const { from } = config.bootstrap;
  const { flags, override } = await bootstrapSource({
    from: {
      ...from,
      ...sourceLocation(paths, config),
      cluster: from.cluster || (from.destination.kind === 'backup' ? config.name : ''),
      allowUnverified: !config.backup.verify,
    },
    owner: { name: config.name },
    own: ownLocation(paths, config),
  });
  if (override !== undefined) notices.warn(override);
  return flags;
}
