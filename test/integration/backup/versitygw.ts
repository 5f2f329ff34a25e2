// A real S3 server backed by a directory: versitygw, built by test/conformance/build-oracles.sh.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, mkdtempSync, openSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import type { CertificateFiles } from '../../../node/src/foundation/platform/testing/certificates.ts';
import { oracle } from '../../support/oracle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

export const BUCKET = 'backups';
export const CREDENTIALS = { AWS_ACCESS_KEY_ID: 'tester', AWS_SECRET_ACCESS_KEY: 'test-secret' };

/** Undefined if it has not been built. */
export const versitygw = oracle('versitygw');

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export interface S3Server {
  readonly port: number;
  /** The bucket's directory, in which objects are files. */
  readonly directory: string;
  stop(): Promise<void>;
}

/** Starts the server with one empty bucket. */
export async function startVersitygw(
  directory: string,
  {
    region = 'us-east-1',
    tls,
    hasVersions = false,
    credentials = CREDENTIALS,
  }: {
    region?: string;
    tls?: CertificateFiles;
    hasVersions?: boolean;
    credentials?: typeof CREDENTIALS;
  } = {},
): Promise<S3Server> {
  const root = join(directory, 's3');
  mkdirSync(join(root, BUCKET), { recursive: true });
  const [port = 0] = await freePorts(1);
  const log = openSync(join(directory, 'versitygw.log'), 'a');
  const tlsFlags = tls ? ['--cert', tls.serverCertFile, '--key', tls.serverKeyFile] : [];
  const versionFlags = hasVersions
    ? ['--versioning-dir', mkdtempSync(join(directory, 'versions-'))]
    : [];
  const child = spawn(
    // The benchmark builds the program after it has loaded this module.
    oracle('versitygw') ?? 'versitygw',
    [
      '--port',
      `127.0.0.1:${port}`,
      '--region',
      region,
      ...tlsFlags,
      '--quiet',
      'posix',
      ...versionFlags,
      root,
    ],
    {
      stdio: ['ignore', log, log],
      env: {
        ...process.env,
        ROOT_ACCESS_KEY: credentials.AWS_ACCESS_KEY_ID,
        ROOT_SECRET_KEY: credentials.AWS_SECRET_ACCESS_KEY,
      },
    },
  );
  closeSync(log);
  running.add(child);
  child.once('exit', () => running.delete(child));
  await eventually('versitygw to listen', async () => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    socket.destroy();
    return true;
  });
  return {
    port,
    directory: join(root, BUCKET),
    stop: async () => {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const ended = once(child, 'exit');
      child.kill('SIGKILL');
      await ended;
    },
  };
}
