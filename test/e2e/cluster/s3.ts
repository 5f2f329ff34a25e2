// An S3 server on this machine: versitygw, over a directory.
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { oracle } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import type { Config } from '../installers/installer.ts';
import { coreObject, type Kubectl } from './kubectl.ts';
import { TEAM } from './policies.ts';

export interface S3Server {
  readonly endpoint: string;
  readonly bucket: string;
  readonly credentials: Readonly<Record<string, string>>;
  stop(): Promise<void>;
}

/**
 * @param address of this machine, which pods reach
 * @param bucket also determines the credentials
 */
export async function startS3(
  directory: string,
  address: string,
  bucket = 'backups',
  region = 'us-east-1',
): Promise<S3Server> {
  const [port] = await freePorts(1);
  mkdirSync(join(directory, 'data', bucket), { recursive: true });
  const access = `${bucket}-user`;
  const secret = `${bucket}-secret`;
  const server = new Background(
    oracle('versitygw'),
    [
      ...['--access', access, '--secret', secret, '--port', `${address}:${port}`, '--quiet'],
      ...['--region', region, 'posix', join(directory, 'data')],
    ],
    { logFile: join(directory, 'versitygw.log') },
  );
  const endpoint = `http://${address}:${port}`;
  const responds = async (): Promise<true> => {
    if (server.hasEnded) throw new Error('it has ended');
    await fetch(endpoint);
    return true;
  };
  await eventually('versitygw', responds, 10_000);
  return {
    endpoint,
    bucket,
    credentials: { AWS_ACCESS_KEY_ID: access, AWS_SECRET_ACCESS_KEY: secret },
    stop: async () => void (await server.stop()),
  };
}

const SECRET = 'backup-access';
const ENCRYPTION_KEY = randomBytes(32).toString('hex');

/** A fixed prefix, which a clone that is installed with the same values shares. */
export function archiveConfig({ bucket, endpoint }: S3Server): NonNullable<Config['backup']> {
  return {
    enabled: true,
    continuous: true,
    archive: { interval: '500ms' },
    destination: {
      kind: 's3',
      s3: { bucket, endpoint, prefix: 'pitr', credentialsSecret: SECRET },
    },
    encryption: { secret: SECRET },
  };
}

export function createBackupSecret(kubectl: Kubectl, { credentials }: S3Server): Promise<void> {
  const stringData = { ...credentials, key: ENCRYPTION_KEY };
  return kubectl.apply(coreObject('Secret', SECRET, { stringData }, TEAM));
}
