// Installs the chart as Argo CD does: rendered without cluster access, and synced by its engine
// with selfHeal, no pruning and no ignore rule. Kustomize sets the image.
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oracle } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import type { Namespace } from '../cluster/namespace.ts';
import type { Version } from '../cluster/releases.ts';
import { LIMIT_MS } from '../commands.ts';
import { Helm } from './helm.ts';
import type { Config, Installer } from './installer.ts';

export class Argo implements Installer {
  readonly #namespace: Namespace;
  readonly #file: string;
  #manifests = '';
  #engine: Background | undefined;

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
    this.#file = join(namespace.directory, 'manifests.yaml');
  }

  async configure({ image, ...values }: Config, version: Version): Promise<void> {
    const { directory } = this.#namespace;
    const helm = new Helm(this.#namespace, 'helm');
    helm.configure(values, version);
    writeFileSync(join(directory, 'chart.yaml'), await helm.template());
    const images = [{ name: 'localhost/binnacle', newTag: image?.tag }];
    writeFileSync(
      join(directory, 'kustomization.yaml'),
      JSON.stringify({ resources: ['chart.yaml'], images }),
    );
    this.#manifests = await this.#namespace.run('kustomize', directory);
  }

  /** Resolves when the Application is Synced and Healthy. */
  async deploy(...flags: string[]): Promise<string> {
    const { namespace, directory, env } = this.#namespace;
    await this.stop();
    writeFileSync(this.#file, this.#manifests);
    const options = { env, logFile: join(directory, 'argo.log') };
    this.#engine = new Background(oracle('argo'), [...flags, namespace, this.#file], options);
    const revision = hash('sha256', this.#manifests);
    const healthy = JSON.stringify({ revision, outOfSync: null, unhealthy: null, failures: null });
    const isOver = (text: string) => text.includes(healthy) || text.includes('"failures":[');
    const output = await this.#engine.until(isOver, LIMIT_MS);
    assert.ok(output.includes(healthy), `the sync failed: ${output}`);
    return output;
  }

  async assertNoDiff(): Promise<void> {
    assert.doesNotMatch(await this.deploy(), /"outOfSync":\[/);
  }

  /** Deletes the Application's objects, except those that opt out. */
  async uninstall(): Promise<void> {
    await this.stop();
    const objects = this.#manifests
      .split(/^---$/m)
      .filter((text) => !/^ {4}argocd.*Delete=false/m.test(text));
    await this.#namespace.asUser('kubectl', ['delete', '-f', '-'], { input: objects.join('---') });
  }

  async stop(): Promise<void> {
    await this.#engine?.stop();
  }
}
