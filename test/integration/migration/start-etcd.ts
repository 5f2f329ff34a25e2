// Finds out whether etcd works with some settings, and how it has read them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

export interface Start {
  readonly argv: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Undefined if the settings make it listen elsewhere. */
  readonly clientPort: number | undefined;
  readonly timeoutMs?: number;
}

/** Returns etcd's log, or undefined unless it gets as far as serving a write. */
export async function logOfStart(etcd: string, start: Start): Promise<string | undefined> {
  const { argv, environment: env = {}, clientPort, timeoutMs = 30_000 } = start;
  const cwd = await mkdtemp(join(tmpdir(), 'binnacle-flags-'));
  const child = spawn(etcd, argv, { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
  const exited = once(child, 'exit');
  const signal = AbortSignal.timeout(timeoutMs);
  const put = { method: 'POST', body: '{"key":"YQ=="}', signal };
  try {
    while (child.exitCode === null && !signal.aborted) {
      if (clientPort !== undefined) {
        const url = `http://127.0.0.1:${clientPort}/v3/kv/put`;
        const response = await fetch(url, put).catch(() => {});
        if (response !== undefined) return response.ok ? log : undefined;
      } else if (log.includes('serving client')) return log;
      await Promise.race([exited, sleep(20)]);
    }
    return undefined;
  } finally {
    child.kill('SIGKILL');
    await exited;
    await rm(cwd, { recursive: true });
  }
}
