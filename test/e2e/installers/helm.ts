// Helm 3 merges changes itself. Helm 4 uses server-side apply, which rejects fields that another
// manager owns.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oracle } from '../../support/paths.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { rootOf, type Version } from '../cluster/releases.ts';
import { LIMIT_MS } from '../commands.ts';
import type { Config, Installer } from './installer.ts';

export const HELM_WAIT = ['--wait', '--wait-for-jobs', `--timeout=${LIMIT_MS}ms`];

export class Helm implements Installer {
  readonly program: 'helm' | 'helm4';
  readonly #namespace: Namespace;
  #release: string[] = [];

  constructor(namespace: Namespace, program: 'helm' | 'helm4') {
    this.#namespace = namespace;
    this.program = program;
  }

  run(...args: string[]): Promise<string> {
    return this.#namespace.asUser(oracle(this.program), args);
  }

  configure(config: Config, version: Version): void {
    const file = join(this.#namespace.directory, 'values.json');
    writeFileSync(file, JSON.stringify(config));
    this.#release = ['binnacle', join(rootOf(version), 'helm/binnacle'), `--values=${file}`];
  }

  /** Does not wait, unless the flags say so. */
  upgrade(...flags: string[]): Promise<string> {
    return this.run('upgrade', '--install', ...this.#release, ...flags);
  }

  deploy(): Promise<string> {
    return this.upgrade(...HELM_WAIT);
  }

  template(...flags: string[]): Promise<string> {
    return this.run('template', ...this.#release, ...flags);
  }

  /** As `helm diff upgrade --dry-run=server` does. */
  async assertNoDiff(): Promise<void> {
    const lines = (text: string) => text.split('\n').filter((line) => line.trim() !== '');
    const rendered = await this.template(
      '--is-upgrade',
      '--dry-run=server',
      '--no-hooks',
      '--kube-version=1.34.0',
    );
    assert.deepEqual(lines(rendered), lines(await this.run('get', 'manifest', 'binnacle')));
  }

  uninstall(): Promise<string> {
    return this.run('uninstall', 'binnacle');
  }
}
