/** A primary with data, its archive on a local S3 server, and a standby that has caught up. */
import { rmSync } from 'node:fs';
import { BUCKET, CREDENTIALS, startVersitygw } from '../../integration/backup/versitygw.ts';
import { loadBinary } from '../../support/load.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background, run } from '../../support/process.ts';
import { createSites, type Site } from '../../support/sites.ts';
import { LONG_TIMEOUT_MS } from '../lib/generator.ts';

export const WRITES_PER_SECOND = 2_000;
/** A key with a value of 1 KiB takes about this much of the database. */
const BYTES_PER_KEY = 1_400;

export interface StageOptions {
  readonly primaryMembers: number;
  readonly standbyMembers: number;
  readonly bytes: number;
}

export async function startStage({ primaryMembers, standbyMembers, bytes }: StageOptions) {
  await using stack = new AsyncDisposableStack();
  const directory = scratchDirectory('bench-standby');
  stack.defer(() => rmSync(directory, { recursive: true }));
  const s3 = stack.adopt(await startVersitygw(directory), (server) => server.stop());
  const endpoint = `http://127.0.0.1:${s3.port}`;
  const destination = (name: string) => {
    return {
      kind: 's3',
      s3: { bucket: BUCKET, prefix: `${name}/`, endpoint, forcePathStyle: true },
    };
  };
  const settings = { storage: { quota: '6Gi', size: '32Gi' } };
  const options = { members: standbyMembers, settings, destination, env: CREDENTIALS };
  const { east, west } = stack.use(await createSites({ ...options, mode: 'mutual' }));
  // The data belongs in the base backup, where a cluster of some age has it.
  east.write({ members: primaryMembers, backup: {} });
  await east.binnacle('up', '--detach');
  const target = targetFlags(east, primaryMembers);
  const sizes = [`--keys=${Math.round(bytes / BYTES_PER_KEY)}`, '--value-size=1024'];
  const filled = await run(loadBinary, ['fill', ...target, ...sizes], {
    timeoutMs: LONG_TIMEOUT_MS,
  });
  if (filled.code !== 0) throw new Error(filled.stderr);
  east.write({ backup: { continuous: true, destination: destination(east.name) } });
  await west.binnacle('up', '--detach');
  await west.catchUpWith(east);
  const started = stack.move();
  return {
    east,
    west,
    directory,
    archiveUrl: `s3://${BUCKET}/${east.name}/?endpoint=${endpoint}&pathStyle=true`,
    /** Puts 256 bytes at a fixed rate, however long earlier puts take. */
    async write(seconds: number): Promise<void> {
      const rate = [`--rate=${WRITES_PER_SECOND}`, '--put-percent=100', '--keys=100000'];
      const times = ['--before=1s', `--after=${seconds - 1}s`, `--conns=${primaryMembers}`];
      const load = new Background(loadBinary, ['steady', ...target, ...rate, ...times]);
      load.write('go\n');
      await load
        .until((text) => /^\{.*\}\n/m.test(text), LONG_TIMEOUT_MS)
        .finally(() => load.stop());
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

function targetFlags({ endpoints, rootFiles }: Site, members: number): string[] {
  const { caFile, certFile, keyFile } = rootFiles;
  const tls = [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
  return [`--endpoints=${endpoints.slice(0, members).join()}`, ...tls];
}
