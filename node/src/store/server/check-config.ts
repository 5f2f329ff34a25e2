// `--check-config`: runs the checks of a start that need neither the member's data, nor its ports,
// nor its peers. It changes nothing, because it may run as another user, next to a running member.
import { access, constants, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { codeOf, ifMissing, messageOf, type Logger } from '../../foundation/base/index.ts';
import { RealDisk, realClock } from '../../foundation/platform/index.ts';
import { logFilesOf } from '../../foundation/platform/log/logger.ts';
import { ConfigError, allListenUrls, dataPaths, type ServerConfig } from '../server-flags/index.ts';
import { Wal } from '../storage/index.ts';
import { openCertificates } from '../tls/index.ts';
import { assertAdvertised, plannedCluster } from '../member-data/index.ts';
import { assertMayBootstrap } from './data-dir/open-data-dir.ts';
import { signedTokensOf } from './member/client-identity.ts';
import { assertAnnounceable } from './open-member.ts';
import { assertListenable } from './ports/port-check.ts';

/** @throws Error that names the flag or the file */
export async function checkConfig(config: ServerConfig, logger: Logger): Promise<void> {
  for (const path of logFilesOf(config.logOutputs))
    await checkFile('log-outputs', path, config.logRotation !== undefined);
  const { memberDir, walDir } = dataPaths(config);
  await checkDirectory('data-dir', memberDir);
  await checkDirectory('wal-dir', walDir);
  await assertListenable(allListenUrls(config));
  assertAnnounceable(config);
  signedTokensOf(config.authToken, realClock);
  await checkCertificates(config, logger);
  await checkAudit(config, logger);
  if (!(await Wal.exists(new RealDisk(), walDir))) await checkFirstStart(config);
}

async function checkCertificates(config: ServerConfig, logger: Logger): Promise<void> {
  // Self-signed certificates would be written to the data directory.
  const clientTls = { ...config.clientTls, auto: false };
  const peerTls = { ...config.peerTls, auto: false };
  const certificates = await openCertificates({ ...config, clientTls, peerTls }, logger);
  const missing = certificates.live?.waitingFor;
  certificates.close();
  if (missing !== undefined) throw new ConfigError(`--tls-dir: cannot load ${missing}`);
}

async function checkAudit({ audit }: ServerConfig, logger: Logger): Promise<void> {
  if (audit === undefined) return;
  const { policyFile, path } = audit;
  if (path !== '-') await checkFile('audit-log-path', path, true);
  if (policyFile === '') return;
  const { PolicyFile } = await import('../accounting/audit/policy-file.ts');
  (await PolicyFile.open({ path: policyFile, clock: realClock, logger, onChange() {} })).close();
}

/** A member that has data ignores these settings. */
async function checkFirstStart(config: ServerConfig): Promise<void> {
  if (config.kubernetes !== undefined) return;
  await assertMayBootstrap(new RealDisk(), config);
  if (config.discovery !== undefined || config.discoverySrv !== '') return;
  const { local } = plannedCluster(config, config.initialCluster);
  if (config.initialClusterState === 'new')
    await assertAdvertised(config, local, config.initialCluster);
}

async function checkFile(flag: string, path: string, createsDirectory: boolean): Promise<void> {
  const found = await stat(path).catch(ifMissing).catch(cannotWrite(flag, path));
  if (found?.isDirectory()) cannotWrite(flag, path)(new Error('it is a directory'));
  if (found === undefined && createsDirectory) return checkDirectory(flag, dirname(path));
  await access(found ? path : dirname(path), constants.W_OK).catch(cannotWrite(flag, path));
}

/** The member creates missing directories, so the nearest one that exists must be writable. */
async function checkDirectory(flag: string, directory: string): Promise<void> {
  // With the slash, a file fails too.
  await access(`${directory}/`, constants.W_OK).catch((error: unknown) =>
    codeOf(error) === 'ENOENT' && directory !== dirname(directory)
      ? checkDirectory(flag, dirname(directory))
      : cannotWrite(flag, directory)(error),
  );
}

const cannotWrite =
  (flag: string, path: string) =>
  (error: unknown): never => {
    throw new ConfigError(`--${flag}: cannot write to ${path}: ${messageOf(error)}`);
  };
