// `--check-config`: reads the files that a member needs to start, without using its data, its ports
// or its peers.
import { access, constants } from 'node:fs/promises';
import { dirname } from 'node:path';
import { codeOf, messageOf, type Logger } from '../base/index.ts';
import { realClock } from '../platform/index.ts';
import { ConfigError, type ServerConfig } from '../server-flags/index.ts';
import { openCertificates } from '../tls/index.ts';
import { signedTokensOf } from './member/client-identity.ts';

/** @throws Error that names the flag or the file */
export async function checkConfig(config: ServerConfig, logger: Logger): Promise<void> {
  signedTokensOf(config.authToken, realClock);
  await checkCertificates(config, logger);
  if (config.audit === undefined) return;
  const { policyFile, path } = config.audit;
  if (path !== '-') await checkAuditDirectory(dirname(path));
  if (policyFile === '') return;
  const { PolicyFile } = await import('../policy/audit/policy-file.ts');
  (await PolicyFile.open({ path: policyFile, clock: realClock, logger, onChange() {} })).close();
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

/** The member creates missing directories, so the nearest one that exists must be writable. */
async function checkAuditDirectory(directory: string): Promise<void> {
  try {
    await access(directory, constants.W_OK);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return checkAuditDirectory(dirname(directory));
    throw new ConfigError(`--audit-log-path: cannot write to ${directory}: ${messageOf(error)}`);
  }
}
