// A user's project, in which Binnacle is installed and run.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { run, type Outcome, type RunOptions } from '../support/process.ts';

const homeOf = (user: string): string => (user === 'root' ? '/root' : join('/home', user));

/** Which Node runs npm and the user's programs; without one, it is the one that the machine has. */
export interface Toolchain {
  /** Comes first on the path. */
  readonly bin?: string;
  /** Commands run as this user. */
  readonly user?: string;
}

export class Project {
  readonly directory: string;
  readonly #tools: Toolchain;

  constructor(directory: string, tools: Toolchain = {}) {
    this.directory = directory;
    this.#tools = tools;
  }

  async install(source: string, env: Record<string, string> = {}): Promise<void> {
    const options = { env, timeoutMs: 1_200_000 };
    const flags = source.startsWith('git+') ? ['--allow-git=root'] : [];
    const { stdout, stderr } = await this.run('npm', ['install', ...flags, source], options);
    assert.equal(stderr, '');
    assert.match(stdout, /^added \d+ packages/m);
  }

  /**
   * Runs a program in the directory.
   * @throws when it fails
   */
  run(command: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return runOrFail(...this.#commandLine(command, args), { cwd: this.directory, ...options });
  }

  /** Like `run`, for a program that may fail. */
  attempt(command: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return run(...this.#commandLine(command, args), { cwd: this.directory, ...options });
  }

  #commandLine(command: string, args: readonly string[]): [string, string[]] {
    const { bin, user } = this.#tools;
    const path = withoutProject(process.env['PATH'] ?? '');
    const env = [
      'env',
      ...ofNpmRun(),
      'NPM_CONFIG_UPDATE_NOTIFIER=false',
      // Otherwise this machine's Node could be new enough, and nothing would be downloaded.
      'BINNACLE_NODE=pinned',
      // A new user has no settings yet, whatever this machine's root has.
      'NPM_CONFIG_USERCONFIG=/dev/null',
      `PATH=${bin === undefined ? path : `${bin}:${path}`}`,
    ];
    const home = user === undefined ? [] : [`HOME=${homeOf(user)}`];
    const as = user === undefined ? [] : ['runuser', '-u', user, '--'];
    const [first = '', ...rest] = [...as, ...env, ...home, command, ...args];
    return [first, rest];
  }

  file(name: string): string {
    return join(this.directory, name);
  }
}

/** `npm run` puts this repository's pinned Node on the PATH, which a user would not have. */
const withoutProject = (path: string): string =>
  path
    .split(':')
    .filter((directory) => !/node_modules|node-gyp-bin/.test(directory))
    .join(':');

/** Variables from the enclosing `npm run`, which must not leak into the project. */
const ofNpmRun = (): string[] =>
  Object.keys(process.env)
    .filter((name) => /^(npm_|BINNACLE_|NODE_COMPILE_CACHE)/.test(name))
    .map((name) => `--unset=${name}`);

export async function runOrFail(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<Outcome> {
  const outcome = await run(command, args, options);
  const line = [command, ...args].join(' ').slice(0, 300);
  assert.equal(
    outcome.code,
    0,
    `${line}\n${outcome.stdout.slice(-3_000)}${outcome.stderr.slice(-3_000)}`,
  );
  return outcome;
}
