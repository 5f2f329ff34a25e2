// One server for each storage service, with an empty bucket: versitygw, Azurite and
// fake-gcs-server.
import { spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { createLockedBucket } from '../../../node/src/operations/backup/testing/locked-bucket.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { oracle } from '../../support/oracle.ts';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw } from './versitygw.ts';

const ACCOUNT = 'tester';
const ACCOUNT_KEY = btoa('test-secret');
const INSTALL = 'test/integration/backup/emulators/install.sh';

/** Credentials for all three, and settings that keep each SDK away from metadata services. */
export const STORE_ENVIRONMENT = {
  ...CREDENTIALS,
  AWS_EC2_METADATA_DISABLED: 'true',
  AZURE_STORAGE_KEY: ACCOUNT_KEY,
  AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential',
  METADATA_SERVER_DETECTION: 'none',
  GCE_METADATA_HOST: '127.0.0.1:1',
};

interface Server {
  readonly port: number;
  stop(): Promise<void>;
}

export interface Store {
  readonly name: string;
  /** Why it cannot run here. */
  readonly missing: string | undefined;
  start(directory: string): Promise<Server>;
  urlOf(port: number, prefix: string, bucket?: string): string;
}

const azurite = oracle('azurite-blob');
const fakeGcs = oracle('fake-gcs-server');

export const S3: Store = {
  name: 'S3',
  missing: versitygw ? undefined : 'run test/conformance/build-oracles.sh versitygw',
  start: (directory) => startVersitygw(directory),
  urlOf: (port, prefix, bucket = BUCKET) =>
    `s3://${bucket}/${prefix}?endpoint=http://127.0.0.1:${port}&region=us-east-1`,
};

/**
 * versitygw's own Object Lock. With versions it behaves as Amazon's, and without them it rejects
 * changes.
 */
export const lockedS3 = (hasVersions: boolean): Store => ({
  ...S3,
  name: `S3 Object Lock ${hasVersions ? 'with' : 'without'} versions`,
  urlOf: (port, prefix, bucket = 'locked') => S3.urlOf(port, prefix, bucket),
  async start(directory) {
    const server = await startVersitygw(mkdtempSync(join(directory, 'locked-')), { hasVersions });
    await createLockedBucket(`http://127.0.0.1:${server.port}`, 'locked', {
      accessKeyId: CREDENTIALS.AWS_ACCESS_KEY_ID,
      secretAccessKey: CREDENTIALS.AWS_SECRET_ACCESS_KEY,
    });
    return server;
  },
});

export const AZURE: Store = {
  name: 'Azure Blob Storage',
  missing: azurite ? undefined : `run ${INSTALL}`,
  async start() {
    const flags = [
      '--disableTelemetry',
      '--inMemoryPersistence',
      '--silent',
      '--blobHost',
      '127.0.0.1',
    ];
    const server = await startServer((port) => [
      process.execPath,
      azurite!,
      ...flags,
      '--blobPort',
      port,
    ]);
    const url = `http://127.0.0.1:${server.port}/${ACCOUNT}/${BUCKET}?restype=container&${sasToken('c')}`;
    const response = await fetch(url, { method: 'PUT' });
    if (!response.ok) throw new Error(await response.text());
    return server;
  },
  urlOf: (port, prefix, container = BUCKET) =>
    `azure://${ACCOUNT}/${container}/${prefix}?endpoint=http://127.0.0.1:${port}/${ACCOUNT}`,
};

export const GCS: Store = {
  name: 'Google Cloud Storage',
  missing: fakeGcs ? undefined : `run ${INSTALL}`,
  start(directory) {
    const seed = join(directory, 'gcs');
    mkdirSync(join(seed, BUCKET), { recursive: true });
    const flags = ['-scheme=http', '-host=127.0.0.1', '-backend=memory', '-log-level=error'];
    return startServer((port) => [fakeGcs!, ...flags, `-data=${seed}`, `-port=${port}`]);
  },
  urlOf: (port, prefix, bucket = BUCKET) =>
    `gs://${bucket}/${prefix}?endpoint=http://127.0.0.1:${port}`,
};

/** Prints why the others are skipped. */
export function available(...stores: readonly Store[]): Store[] {
  for (const { name, missing } of stores)
    if (missing !== undefined) console.warn(`skipped: ${name} has no server; ${missing}`);
  return stores.filter(({ missing }) => missing === undefined);
}

/** An account SAS for Azurite. */
export function sasToken(permissions: string): string {
  const fields = {
    sp: permissions,
    ss: 'b',
    srt: 'co',
    st: '',
    se: '2100-01-01T00:00:00Z',
    sip: '',
    spr: '',
    sv: '2019-12-12',
  };
  const signed = [ACCOUNT, ...Object.values(fields), ''].join('\n');
  const sig = createHmac('sha256', atob(ACCOUNT_KEY)).update(signed).digest('base64');
  return new URLSearchParams(
    Object.entries({ ...fields, sig }).filter(([, value]) => value),
  ).toString();
}

async function startServer(commandOf: (port: string) => string[]): Promise<Server> {
  const [port = 0] = await freePorts(1);
  const [program = '', ...args] = commandOf(String(port));
  const env = { AZURITE_ACCOUNTS: `${ACCOUNT}:${ACCOUNT_KEY}` };
  const child = spawn(program, args, { env, stdio: ['ignore', 'ignore', 'inherit'] });
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  const exited = once(child, 'exit').then(() => process.off('exit', kill));
  await eventually(
    `${program} to listen`,
    async () => (await fetch(`http://127.0.0.1:${port}`)).status > 0,
    120_000,
  );
  return {
    port,
    async stop() {
      kill();
      await exited;
    },
  };
}
