/** Snapshots and backups of a large database, under a steady load of puts. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { BUCKET, CREDENTIALS, startVersitygw } from '../../integration/backup/versitygw.ts';
import { oracle, scratchDirectory, serverBinary } from '../../support/paths.ts';
import { run, type RunOptions } from '../../support/process.ts';
import { LONG_TIMEOUT_MS } from '../lib/generator.ts';
import type { Cluster, Workload } from '../lib/workload.ts';
import { SteadyLoad } from '../special/run-load.ts';

export type Steps = Pick<Workload, 'prepare' | 'run' | 'finish'>;

/** `etcdctl snapshot save` writes to the member's disk. */
export function snapshotSave(puts: readonly string[]): Steps {
  return intoDirectory(puts, async ({ endpoints }, directory) => {
    const flags = ['--endpoints', endpoints.join(), '--command-timeout', '1h'];
    await command(oracle('etcdctl'), [...flags, 'snapshot', 'save', join(directory, 'snapshot')]);
  });
}

/**
 * The backup job copies either server's database to a local S3 server, and verifies it from there.
 */
export function backupJob(puts: readonly string[]): Steps {
  return intoDirectory(puts, async ({ endpoints }, directory) => {
    const s3 = await startVersitygw(directory);
    try {
      const url = `s3://${BUCKET}?endpoint=http://127.0.0.1:${s3.port}&pathStyle=true`;
      const args = ['backup', 'run', url, '--endpoints', endpoints.join()];
      await command(serverBinary, args, { env: CREDENTIALS, cwd: directory });
    } finally {
      await s3.stop();
    }
  });
}

/** Deleting the copy is not measured. */
function intoDirectory(
  puts: readonly string[],
  copy: (cluster: Cluster, directory: string) => Promise<void>,
): Steps {
  let prepared: { load: SteadyLoad; directory: string } | undefined;
  return {
    prepare: async (cluster) => {
      const load = await SteadyLoad.connect(cluster, puts);
      prepared = { load, directory: scratchDirectory('bench-copy') };
    },
    run: (cluster) => {
      if (prepared === undefined) throw new Error('not prepared');
      const { load, directory } = prepared;
      return load.around(() => copy(cluster, directory));
    },
    finish: async () => {
      if (prepared === undefined) return;
      const { load, directory } = prepared;
      prepared = undefined;
      await load.end();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function command(program: string, args: string[], options: RunOptions = {}): Promise<void> {
  const { code, stderr } = await run(program, args, { timeoutMs: LONG_TIMEOUT_MS, ...options });
  if (code !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr}`);
}
