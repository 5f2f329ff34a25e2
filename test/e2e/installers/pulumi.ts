// Pulumi's CLI on the README's stack, in a copy of the checkout and with a backend of its own.
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { engineEnvironment, isBuiltFromSource } from '../../../infra/components/testing/engine.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import { Background, type RunOptions } from '../../support/process.ts';
import { KIND_CLUSTER } from '../cluster/kind.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { RELEASES, rootOf, type Version } from '../cluster/releases.ts';
import { print } from '../commands.ts';
import { Checkout, STACK } from './checkout.ts';
import type { Config, Installer } from './installer.ts';

export const UP = ['up', '--yes', '--skip-preview'];

const standIn = (file: string): string =>
  `'${process.execPath}' '${join(import.meta.dirname, 'stand-ins', file)}'`;

const PLUGINS = {
  'pulumi-language-nodejs': standIn('language-host.ts'),
  'pulumi-resource-docker': standIn('docker-provider.ts'),
  // The SDK's own host of dynamic providers.
  'pulumi-resource-pulumi-nodejs': `node "$(node -p "require.resolve('@pulumi/pulumi/cmd/dynamic-provider')")"`,
};

/** Adds stand-ins for the plugins that a Pulumi lacks if it was built from its Go module. */
export function pulumiEnvironment(directory: string): Record<string, string> {
  const env = engineEnvironment(directory);
  const bin = join(directory, 'bin');
  mkdirSync(bin, { recursive: true });
  if (!isBuiltFromSource) return env;
  const path = env['PATH']!.split(delimiter);
  for (const [name, command] of Object.entries(PLUGINS)) {
    if (path.some((each) => existsSync(join(each, name)))) continue;
    print(`  STAND-IN: ${name}`);
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  }
  return { ...env, PATH: [bin, ...path].join(delimiter) };
}

export class Pulumi implements Installer {
  /** Whether the stack builds its own image, as in the README. */
  buildsImage = false;
  /** Set by `configure`. */
  checkout!: Checkout;
  readonly #namespace: Namespace;
  readonly #env: Record<string, string>;
  #version: Version | undefined;
  #written: Record<string, unknown> = {};

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
    this.#env = { ...namespace.env, ...pulumiEnvironment(join(namespace.directory, 'pulumi')) };
  }

  get options() {
    return { cwd: this.checkout.path('infra'), env: this.#env };
  }

  run(...args: string[]): Promise<string> {
    return this.#namespace.asUser('pulumi', args, this.options);
  }

  shell(command: string, { cwd = this.options.cwd, env }: RunOptions = {}): Promise<string> {
    return this.#namespace.asUser('sh', ['-ec', command], { cwd, env: { ...this.#env, ...env } });
  }

  set(key: string, value: string): Promise<string> {
    return this.run('config', 'set', '--path', key, value);
  }

  /** Writes only the keys that have changed, so that those of `pulumi config set` stay. */
  async configure(config: Config, version: Version): Promise<void> {
    if (version !== this.#version) await this.#checkOut(version);
    const file = parseDocument(readFileSync(this.checkout.path(STACK), 'utf8'));
    const { namespace } = this.#namespace;
    const settings: Record<string, unknown> = {
      ...config,
      namespace,
      context: `kind-${KIND_CLUSTER}`,
    };
    for (const [key, value] of Object.entries(settings)) {
      if (isDeepStrictEqual(value, this.#written[key])) continue;
      if (value === undefined) file.deleteIn(['config', `binnacle:${key}`]);
      else file.setIn(['config', `binnacle:${key}`], value);
    }
    if (this.buildsImage) file.setIn(['config', 'binnacle:build', 'kindCluster'], KIND_CLUSTER);
    else file.deleteIn(['config', 'binnacle:build']);
    writeFileSync(this.checkout.path(STACK), String(file));
    this.#written = settings;
  }

  async #checkOut(version: Version): Promise<void> {
    const directory = mkdtempSync(join(this.#namespace.directory, 'checkout-'));
    const next = await (version === 'current'
      ? Checkout.copyTo(directory)
      : Checkout.ofCommit(RELEASES[version], directory, repositoryDirectory, rootOf(version)));
    const isNew = this.#version === undefined;
    if (!isNew) copyFileSync(this.checkout.path(STACK), next.path(STACK));
    this.checkout = next;
    this.#version = version;
    await this.run('stack', isNew ? 'init' : 'select', 'kind');
  }

  deploy(): Promise<string> {
    return this.run(...UP);
  }

  async assertNoDiff(): Promise<void> {
    await this.run('preview', '--diff', '--expect-no-changes');
  }

  uninstall(): Promise<string> {
    return this.run('destroy', '--yes', '--skip-preview');
  }

  /**
   * Starts an update, and kills it with its plugins when `moment` resolves, as a CI timeout does.
   */
  async killUpdate(moment: (update: Background) => Promise<unknown>): Promise<void> {
    const update = new Background('pulumi', UP, this.options);
    await moment(update).finally(() => {
      if (!update.hasEnded) spawnSync('kill', ['-KILL', ...withDescendants(`${update.pid}`)]);
    });
    await update.ended();
    await this.run('cancel', '--yes');
  }
}

/** Plugins have process groups of their own. */
function withDescendants(pid: string): string[] {
  const children = spawnSync('pgrep', ['-P', pid], { encoding: 'utf8' }).stdout.match(/\d+/g) ?? [];
  return [pid, ...children.flatMap(withDescendants)];
}
