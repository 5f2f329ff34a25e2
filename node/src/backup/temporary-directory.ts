// A temporary directory for cluster data. It is removed when the work is done or the process is
// terminated.
import { rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exitOnSignals } from '../platform/process/signals.ts';

export async function withTemporaryDirectory<T>(
  prefix: string,
  work: (directory: string) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), prefix));
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  process.once('exit', remove);
  const restoreSignals = exitOnSignals();
  try {
    return await work(directory);
  } finally {
    process.removeListener('exit', remove);
    restoreSignals();
    await rm(directory, { recursive: true, force: true });
  }
}
