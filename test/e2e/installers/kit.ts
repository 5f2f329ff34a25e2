// `npm run kit`, with its kubectl engine.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Namespace } from '../cluster/namespace.ts';
import { rootOf, type Version } from '../cluster/releases.ts';
import type { Config, Installer } from './installer.ts';

export class Kit implements Installer {
  readonly #namespace: Namespace;
  readonly #file: string;
  #root = '';

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
    this.#file = join(namespace.directory, 'cluster.yaml');
  }

  run(...args: string[]): Promise<string> {
    const flags = ['--target=kubernetes', '--engine=kubectl', `--config=${this.#file}`];
    return this.#namespace.asUser('npm', ['run', '--silent', 'kit', '--', ...args, ...flags], {
      cwd: this.#root,
    });
  }

  configure(config: Config, version: Version): void {
    this.#root = rootOf(version);
    writeFileSync(this.#file, stringify({ namespace: this.#namespace.namespace, ...config }));
  }

  deploy(): Promise<string> {
    return this.run('up', '--yes');
  }

  async assertNoDiff(): Promise<void> {
    assert.match(await this.run('up'), /No changes: the cluster matches the configuration/);
  }

  uninstall(): Promise<string> {
    return this.run('down', '--yes');
  }
}
