// A copy of the checkout: the kit writes to its configuration file, and the test changes the source.
import assert from 'node:assert/strict';
import { cpSync, existsSync, lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';
import { Background, run, type Outcome, type RunOptions } from '../../support/process.ts';

export const COMMAND_LIMIT_MS = 15 * 60_000;
export const STACK = 'infra/Pulumi.kind.yaml';

const MODULES = ['node_modules', 'node/node_modules'];

const kitArgs = (args: readonly string[]): string[] =>
  ['run', '--silent', 'kit', '--'].concat(args, '--target', 'kind');

/**
 * Returns stdout.
 * @throws AssertionError unless the program exits with status 0
 */
export async function succeed(
  program: string,
  args: string[],
  options: RunOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, {
    ...options,
    timeoutMs: COMMAND_LIMIT_MS,
  });
  assert.equal(
    code,
    0,
    `${program} ${args.join(' ')}: ${stdout.slice(-1_800)}${stderr.slice(-1_800)}`,
  );
  return stdout;
}

export class Checkout {
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async copyTo(directory: string): Promise<Checkout> {
    const listed = await run(
      'git',
      ['ls-files', '-z', '--cached', '--others', '--exclude-standard'],
      {
        cwd: repositoryDirectory,
      },
    );
    assert.equal(listed.code, 0, listed.stderr);
    for (const path of listed.stdout.split('\0').filter((each) => each !== '')) {
      const from = join(repositoryDirectory, path);
      if (lstatSync(from, { throwIfNoEntry: false }) !== undefined)
        cpSync(from, join(directory, path), { verbatimSymlinks: true });
    }
    return Checkout.#install(directory);
  }

  static async ofCommit(
    commit: string,
    directory: string,
    repository = repositoryDirectory,
  ): Promise<Checkout> {
    await succeed('git', ['clone', '--quiet', '--no-checkout', repository, directory]);
    await succeed('git', ['checkout', '--quiet', commit], { cwd: directory });
    return Checkout.#install(directory);
  }

  /** Like `npm ci`, which also creates the settings files. */
  static async #install(directory: string): Promise<Checkout> {
    for (const modules of MODULES)
      if (existsSync(join(repositoryDirectory, modules)))
        symlinkSync(join(repositoryDirectory, modules), join(directory, modules));
    await succeed('npm', ['run', 'build:infra'], { cwd: directory });
    return new Checkout(directory);
  }

  /**
   * Commits all files, in a new repository the first time.
   * @returns the commit
   */
  async commit(): Promise<string> {
    const git = (...args: string[]) => succeed('git', args, { cwd: this.directory });
    await git('init', '--quiet');
    writeFileSync(join(this.directory, '.git/info/exclude'), MODULES.join('\n'));
    await git('add', '--all');
    await git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'Test');
    return (await git('rev-parse', 'HEAD')).trim();
  }

  /** `npm run kit -- ARGS --target kind`, whatever its exit code. */
  tryKit(...args: string[]): Promise<Outcome> {
    return run('npm', kitArgs(args), { cwd: this.directory, timeoutMs: COMMAND_LIMIT_MS });
  }

  /**
   * Returns its stdout.
   * @throws AssertionError unless it exits with status 0
   */
  async kit(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.tryKit(...args);
    assert.equal(code, 0, `kit ${args.join(' ')}:\n${stdout.slice(-1_800)}${stderr.slice(-1_800)}`);
    return stdout;
  }

  startKit(...args: string[]): Background {
    return new Background('npm', kitArgs(args), { cwd: this.directory });
  }

  replace(path: string, from: string, to: string): void {
    const text = readFileSync(join(this.directory, path), 'utf8');
    assert.ok(text.includes(from), `${path} does not contain ${from}`);
    writeFileSync(join(this.directory, path), text.replace(from, to));
  }
}
