// A copy of the checkout: Pulumi writes to its configuration file, and tests change the source.
import assert from 'node:assert/strict';
import { cpSync, existsSync, lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { succeed } from '../commands.ts';

export const STACK = 'infra/Pulumi.kind.yaml';

const MODULES = ['node_modules', 'node/node_modules'];

/** What `binnacle --version` prints after `changeSource`. */
export const CHANGED_SOURCE = /Binnacle Changed:/;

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

  /** @param installed a checkout that has the packages of that commit's package-lock.json */
  static async ofCommit(
    commit: string,
    directory: string,
    repository = repositoryDirectory,
    installed = repositoryDirectory,
  ): Promise<Checkout> {
    await succeed('git', ['clone', '--quiet', '--no-checkout', repository, directory]);
    await succeed('git', ['checkout', '--quiet', commit], { cwd: directory });
    return Checkout.#install(directory, installed);
  }

  /** Like `npm ci`, which also creates the settings files. */
  static async #install(directory: string, installed = repositoryDirectory): Promise<Checkout> {
    for (const modules of MODULES)
      if (existsSync(join(installed, modules)))
        symlinkSync(join(installed, modules), join(directory, modules));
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

  path(name: string): string {
    return join(this.directory, name);
  }

  /** The file keeps its size, so only its content shows the change. */
  changeSource(): void {
    const file = this.path('node/src/tools/cli/version.ts');
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace('Binnacle Version:', CHANGED_SOURCE.source),
    );
  }
}
