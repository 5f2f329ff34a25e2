// A copy of the checkout: the kit writes to its configuration file, and the test changes the source.
import assert from 'node:assert/strict';
import { cpSync, existsSync, lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../../conformance/lib/paths.ts';
import { Background, run, type Outcome, type RunOptions } from '../../conformance/lib/process.ts';

export const COMMAND_LIMIT_MS = 15 * 60_000;
export const STACK = 'infra/Pulumi.kind.yaml';

const kitArgs = (args: readonly string[]): string[] =>
  ['run', '--silent', 'kit', '--'].concat(args, '--target', 'kind');

/** Returns stdout. @throws AssertionError unless the program exits with status 0 */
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
    // Without what the README's commands have written to it: settings and a passphrase's salt.
    const stack = await succeed('git', ['show', `:${STACK}`], { cwd: repositoryDirectory });
    writeFileSync(join(directory, STACK), stack);
    for (const modules of ['node_modules', 'node/node_modules'])
      if (existsSync(join(repositoryDirectory, modules)))
        symlinkSync(join(repositoryDirectory, modules), join(directory, modules));
    return new Checkout(directory);
  }

  /** `npm run kit -- ARGS --target kind`, whatever its exit code. */
  tryKit(...args: string[]): Promise<Outcome> {
    return run('npm', kitArgs(args), { cwd: this.directory, timeoutMs: COMMAND_LIMIT_MS });
  }

  /** Returns its stdout. @throws AssertionError unless it exits with status 0 */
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
