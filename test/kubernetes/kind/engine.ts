// Where the test gets Docker and kind: from the shared scripts if they exist, otherwise from the machine.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { repositoryDirectory, scratchDirectory } from '../../support/paths.ts';
import { KIND_CLUSTER } from './installation.ts';
import { run } from '../../support/process.ts';

const SCRIPTS = resolve(repositoryDirectory, process.env['BINNACLE_SHARED'] ?? '../shared', 'kind');
const LIMIT_MS = 120 * 60_000;

export const hasEngineScripts = (): boolean => existsSync(SCRIPTS);

export interface EngineOptions {
  /** Engines with different names can run at the same time. */
  readonly name?: string;
  /** Continues with the images and containers that an earlier run kept. */
  readonly reuse?: boolean;
}

/** Starts an engine, runs Node with `args` in its network namespace, and returns the exit status. */
export async function runInEngineNetwork(
  args: readonly string[],
  keep: boolean,
  { name = 'kind', reuse = false }: EngineOptions = {},
): Promise<number> {
  if (!/^[\w-]+$/.test(name)) throw new Error(`the engine name ${name} is not a single word`);
  // A fixed path, so that a run cleans up after one that was killed.
  const state = join(homedir(), `.local/state/binnacle-${name}`);
  const env = { KIND_STATE: state };
  const down = (): void => {
    const options = { env: { ...process.env, ...env }, stdio: 'inherit' } as const;
    // The script leaves a partial state directory alone, and Docker would find broken containers in it.
    if (spawnSync(join(SCRIPTS, 'down.sh'), options).status === 0)
      rmSync(state, { recursive: true, force: true });
  };
  if (!reuse) down();
  if (!keep) process.on('exit', down);
  const dockerfile = readFileSync(join(repositoryDirectory, 'images/binnacle/Dockerfile'), 'utf8');
  const base = /^ARG BASE=(.*)$/m.exec(dockerfile)?.[1] ?? '';
  const script = 'exports=$("$0" --base-as "$1") && eval "$exports" && shift && exec inside "$@"';
  const { code } = await run(
    'bash',
    ['-c', script, join(SCRIPTS, 'up.sh'), base, process.execPath, ...args],
    { env, echo: true, timeoutMs: LIMIT_MS },
  );
  return code;
}

/**
 * Keeps the test away from the user's clusters and kubeconfig.
 * @throws Error if a kind cluster has the name that the test uses
 */
export async function isolateFromUser(keep: boolean, cluster = KIND_CLUSTER): Promise<void> {
  const { code, stdout, stderr } = await run('kind', ['get', 'clusters']);
  if (code !== 0) throw new Error(`kind cannot list its clusters: ${stderr.trim()}`);
  if (stdout.split('\n').includes(cluster))
    throw new Error(
      `a kind cluster named ${cluster} exists, and this test would destroy it. If you do not need it, run: kind delete cluster --name ${cluster}`,
    );
  process.env['KUBECONFIG'] = join(scratchDirectory('kubeconfig'), 'config');
  if (!keep)
    process.prependListener('exit', () => {
      spawnSync('kind', ['delete', 'cluster', '--name', cluster]);
    });
}
