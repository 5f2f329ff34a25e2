// Runs the command line until it exits, for testing rejected starts.
import { spawn } from 'node:child_process';
import { BINARY } from './binary.ts';

export interface Outcome {
  /** Undefined if it was killed after the timeout. */
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export function runBinnacle(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  timeoutMs = 60_000,
  /** Kills it early. */
  signal?: AbortSignal,
  cwd?: string,
): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const child = spawn(BINARY, args, {
      cwd,
      env: { ...process.env, ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let stdout = '';
    let stderr = '';
    child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    signal?.addEventListener('abort', () => child.kill('SIGKILL'));
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
    child.once('error', reject);
    child.once('close', (code) => {
      clearTimeout(timer);
      resolve({ code: code ?? undefined, stdout, stderr });
    });
  });
}
