// A shell in which the commands of the manual find `binnacle` and a test cluster.
import {
  execFile,
  spawn,
  type ChildProcess,
  type SpawnOptions,
  type StdioOptions,
} from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { BINARY } from './binary.ts';
import type { TestCluster } from './cluster.ts';

const TIMEOUT_MS = 120_000;

export interface Shell {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

/** @param variables added to the environment */
export function shellFor(cluster: TestCluster, variables: NodeJS.ProcessEnv = {}): Shell {
  const bin = join(cluster.directory, 'bin');
  mkdirSync(bin);
  symlinkSync(BINARY, join(bin, 'binnacle'));
  const env = {
    ...process.env,
    PATH: `${bin}:${process.env['PATH']}`,
    ETCDCTL_ENDPOINTS: cluster.member(0).clientUrl,
    ...variables,
  };
  return { cwd: cluster.directory, env };
}

/**
 * Resolves whatever the exit status is, because `diff` and `doctor` report their findings with it.
 */
export function runInShell(
  commands: string,
  shell: Shell,
): Promise<{ stdout: string; stderr: string }> {
  return new Promise((resolve) => {
    const options = { ...shell, timeout: TIMEOUT_MS };
    execFile('bash', ['-ec', commands], options, (_, stdout, stderr) =>
      resolve({ stdout, stderr }),
    );
  });
}

/** Commands of which the last one keeps running. */
export class Running implements AsyncDisposable {
  log = '';
  private readonly shell: ChildProcess;
  private readonly closed: Promise<unknown>;

  constructor(commands: string, options: SpawnOptions) {
    const stdio: StdioOptions = ['ignore', 'ignore', 'pipe'];
    this.shell = spawn('bash', ['-ec', commands], { ...options, detached: true, stdio });
    this.shell.stderr?.on('data', (chunk: Buffer) => (this.log += chunk.toString()));
    this.closed = once(this.shell, 'close');
  }

  get hasExited(): boolean {
    return this.shell.exitCode !== null || this.shell.signalCode !== null;
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (!this.hasExited) process.kill(-this.shell.pid!, signal);
    await this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop('SIGKILL');
  }
}
