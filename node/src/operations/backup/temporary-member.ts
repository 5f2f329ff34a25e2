// Restores a backup into a temporary member, so that its content can be queried.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { openSync, closeSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { AuthRecords } from '../../store/auth/index.ts';
import { messageOf, SILENT_LOGGER } from '../../foundation/base/index.ts';
import { Client, type TlsOptions } from '../../foundation/client/index.ts';
import { prolongLeases } from '../../store/lease/index.ts';
import { createLogger, realWorld } from '../../foundation/platform/index.ts';
import { OverlayDisk } from '../../foundation/platform/overlay-disk.ts';
import { TEMPORARY_MEMBER_VARIABLE } from '../../foundation/platform/process/owner.ts';
import { ensureSelfSigned } from '../../foundation/pki/index.ts';
import {
  SnapshotError,
  placeSnapshot,
  plannedCluster,
  writeRestoredMember,
  type SnapshotStream,
} from '../../store/member-data/index.ts';
import { dataPaths } from '../../store/server-flags/index.ts';
import type { Backend } from '../../store/storage/index.ts';
import { BackupError } from './errors.ts';
import { withTemporaryDirectory } from '../../foundation/platform/temporary-directory.ts';
import { unusedPorts } from '../../foundation/platform/unused-ports.ts';

const NAME = 'verify';
/** Loading the index takes minutes for tens of millions of keys. */
const START_TIMEOUT_MS = 120_000;
const START_MS_PER_MB = 500;
const STOP_TIMEOUT_MS = 5_000;
const PORT_ATTEMPTS = 3;
/** The backup may exceed the default quota. */
const QUOTA_BYTES = 1024 ** 4;

export interface TemporaryMember {
  readonly client: Client;
  readonly endpoint: string;
  readonly tls: OwnCertificate;
  /** Rejects when the member exits. */
  readonly failure: Promise<never>;
}

/** A snapshot, or a function that creates the database, or a view of it, at a path. */
type Content = SnapshotStream | ((path: string) => Promise<void>);

interface Options {
  readonly isReadOnly?: boolean;
  /** From then on, this process only waits for the member. */
  readonly onStarting?: () => void;
}

/**
 * Runs `work` against a member restored from the snapshot, then stops the member and deletes its
 * files.
 * @throws BackupError Damaged if the snapshot is not a valid database, or whatever `work` throws
 */
export async function withTemporaryMember<T>(
  content: Content,
  work: (member: TemporaryMember) => Promise<T>,
  { isReadOnly = false, onStarting }: Options = {},
): Promise<T> {
  return withTemporaryDirectory('binnacle-verify-', async (directory) => {
    const tls = await ownCertificate(directory);
    for (let attempt = 1; ; attempt++) {
      const [clientUrl = '', peerUrl = ''] = (await unusedPorts(2)).map(
        (port) => `https://127.0.0.1:${port}`,
      );
      const ports = { clientUrl, peerUrl };
      const dataDir = join(directory, 'data');
      // Only a port conflict is retried, and the snapshot can be read only once.
      if (attempt === 1) await restore(content, dataDir, peerUrl);
      onStarting?.();
      const running = await start(directory, dataDir, ports, tls, isReadOnly);
      if (running === undefined) {
        if (attempt < PORT_ATTEMPTS) continue;
        throw new BackupError('Member', 'no free port was found for the temporary member');
      }
      const client = new Client({ endpoints: [clientUrl], tls });
      try {
        const failure = failureOf(running, directory);
        failure.catch(() => {}); // few callers wait for it
        return await work({ client, endpoint: clientUrl, tls, failure });
      } finally {
        client.close();
        await end(running);
      }
    }
  });
}

interface OwnCertificate extends TlsOptions {
  readonly certFile: string;
  readonly keyFile: string;
}

/**
 * The member and this process accept only this certificate. Any local user can reach the ports, but
 * only this user can read the key.
 */
async function ownCertificate(directory: string): Promise<OwnCertificate> {
  const options = { hosts: ['127.0.0.1'], validityYears: 1, forClients: true };
  const files = await ensureSelfSigned(join(directory, 'tls'), options, SILENT_LOGGER);
  return { ...files, caFile: files.certFile };
}

interface Ports {
  readonly clientUrl: string;
  readonly peerUrl: string;
}

async function restore(content: Content, dataDir: string, peerUrl: string): Promise<void> {
  const world = realWorld(new OverlayDisk());
  const logger = createLogger({ level: 'warn', outputs: ['stderr'], format: 'console' });
  const paths = dataPaths({ dataDir, walDir: '' });
  const plan = { name: NAME, initialClusterToken: NAME, advertisePeerUrls: [peerUrl] };
  const cluster = plannedCluster(plan, `${NAME}=${peerUrl}`);
  await world.disk.makeDirectory(paths.snapDir);
  try {
    if (typeof content === 'function') await content(paths.database);
    else await placeSnapshot(world, content, paths.database);
    await writeRestoredMember({ world, logger }, paths, cluster, 0, prepareStandalone);
  } catch (error) {
    if (error instanceof SnapshotError) throw new BackupError('Damaged', messageOf(error));
    throw error;
  }
}

/**
 * Disables authentication, because the job has no passwords for the backup's users; the certificate
 * protects the member instead. Also extends all leases, because no client renews them and their
 * expiry would look like a mismatch.
 */
function prepareStandalone(backend: Backend): void {
  const records = new AuthRecords(backend);
  if (records.isEnabled) records.isEnabled = false;
  prolongLeases(backend);
}

function memberFlags(
  dataDir: string,
  { clientUrl, peerUrl }: Ports,
  tls: OwnCertificate,
): string[] {
  return [
    `--name=${NAME}`,
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=${NAME}=${peerUrl}`,
    `--quota-backend-bytes=${QUOTA_BYTES}`,
    '--client-cert-auth',
    '--peer-client-cert-auth',
    '--unsafe-no-fsync',
    // The backup contains the source's limits, which must not apply to verification or export.
    '--enforce-limits=false',
    ...['--', '--peer-'].flatMap((side) => [
      `${side}cert-file=${tls.certFile}`,
      `${side}key-file=${tls.keyFile}`,
      `${side}trusted-ca-file=${tls.certFile}`,
    ]),
  ];
}

/** Returns undefined if another process has taken one of the ports. */
async function start(
  directory: string,
  dataDir: string,
  ports: Ports,
  tls: OwnCertificate,
  isReadOnly: boolean,
): Promise<ChildProcess | undefined> {
  const { clientUrl } = ports;
  const logFile = join(directory, 'log');
  const log = openSync(logFile, 'a');
  const flags = memberFlags(dataDir, ports, tls);
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1] ?? '', ...flags], {
    stdio: ['pipe', log, log],
    env: {
      ...ownEnvironment(),
      [TEMPORARY_MEMBER_VARIABLE]: isReadOnly ? 'read-only' : 'writable',
    },
  });
  closeSync(log);
  const orphan = (): void => void child.kill('SIGKILL');
  process.prependOnceListener('exit', orphan); // must run before the directory is removed
  child.once('exit', () => process.removeListener('exit', orphan));
  using client = new Client({ endpoints: [clientUrl], tls, maxReconnectDelayMs: 100 });
  try {
    const { size } = await stat(dataPaths({ dataDir, walDir: '' }).database);
    const deadline = Date.now() + START_TIMEOUT_MS + (size / 1e6) * START_MS_PER_MB;
    for (;;) {
      if (child.exitCode !== null || child.signalCode !== null) {
        const text = await readFile(logFile, 'utf8').catch(() => '');
        if (text.includes('EADDRINUSE') || text.includes('address already in use'))
          return undefined;
        throw (
          environmentFailure(child, text) ??
          new BackupError('Damaged', `a member cannot start from it: ${lastLines(text)}`)
        );
      }
      const status = await client.maintenance
        .status(clientUrl, { timeoutMs: 1_000 })
        .catch(() => undefined);
      if (status !== undefined && status.leader !== 0n) return child;
      if (Date.now() > deadline) {
        throw new BackupError('Member', 'the temporary member did not start in time');
      }
      await sleep(50);
    }
  } catch (error) {
    await end(child);
    throw error;
  }
}

async function failureOf(child: ChildProcess, directory: string): Promise<never> {
  await once(child, 'exit');
  const log = await readFile(join(directory, 'log'), 'utf8');
  throw (
    environmentFailure(child, log) ??
    new BackupError('Member', `the temporary member has exited: ${lastLines(log)}`)
  );
}

/**
 * Detects failures unrelated to the backup. Treating them as corruption would mark one good backup
 * after another as failed.
 */
function environmentFailure({ signalCode }: ChildProcess, log: string): BackupError | undefined {
  if (signalCode !== null) {
    return new BackupError(
      'Member',
      `the temporary member was killed by ${signalCode}: check that there is enough memory to run it`,
    );
  }
  if (!log.includes('ENOSPC')) return undefined;
  return new BackupError(
    'Member',
    `not enough disk space for the temporary member in ${tmpdir()}: ${lastLines(log)}`,
  );
}

/** ETCD_ and BINNACLE_ variables act as flags and are meant for other members. */
function ownEnvironment(): NodeJS.ProcessEnv {
  const entries = Object.entries(process.env).filter(([name]) => !/^(ETCD|BINNACLE)_/.test(name));
  return Object.fromEntries(entries);
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGTERM');
  const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
  await ended;
  clearTimeout(timer);
}

function lastLines(text: string): string {
  return text.trim().split('\n').slice(-3).join(' | ').slice(-600);
}
