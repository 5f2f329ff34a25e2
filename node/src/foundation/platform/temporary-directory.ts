// A temporary directory for cluster data. It is removed when the work is done or the process is
// terminated or killed.
import { spawn, type ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exitOnSignals } from './process/signals.ts';

export async function withTemporaryDirectory<T>(
  prefix: string,
  work: (directory: string) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), prefix));
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  process.once('exit', remove);
  const cleaner = startCleaner(directory);
  const restoreSignals = exitOnSignals();
  try {
    return await work(directory);
  } finally {
    process.removeListener('exit', remove);
    restoreSignals();
    await rm(directory, { recursive: true, force: true });
    cleaner.kill();
  }
}

/** Its input ends with this process. It has a session of its own, to outlive a killed group. */
function startCleaner(directory: string): ChildProcess {
  const script = 'read -r _; sleep 1; rm -rf -- "$0"';
  const cleaner = spawn('/bin/sh', ['-c', script, directory], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  // An image without a shell loses its temporary files with the container.
  cleaner.on('error', () => {}).unref();
  return cleaner;
}
