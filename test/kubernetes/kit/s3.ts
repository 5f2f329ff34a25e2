// An S3 server on this machine: versitygw, over a directory.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { oracle } from '../../support/paths.ts';
import { freePorts } from '../../../node/src/platform/testing/ports.ts';
import { Background } from '../../support/process.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';

export interface S3Server {
  readonly endpoint: string;
  readonly bucket: string;
  readonly credentials: Readonly<Record<string, string>>;
  stop(): Promise<void>;
}

/** @param address of this machine, which pods reach */
export async function startS3(directory: string, address: string): Promise<S3Server> {
  const [port] = await freePorts(1);
  const bucket = 'backups';
  mkdirSync(join(directory, 'data', bucket), { recursive: true });
  const [access, secret] = ['kit-test', 'kit-test-secret'];
  const server = new Background(
    oracle('versitygw'),
    [
      ...['--access', access, '--secret', secret, '--port', `${address}:${port}`, '--quiet'],
      ...['posix', join(directory, 'data')],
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
