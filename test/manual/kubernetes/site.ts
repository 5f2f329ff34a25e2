// The Kubernetes cluster of the scenarios, and a reader's namespace in it.
import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import { kubernetesCluster, type KubernetesCluster } from '../../kubernetes/kit/cluster.ts';
import { buildImage } from '../../kubernetes/kit/image.ts';
import type { Config } from '../../kubernetes/kit/installation.ts';
import { Kubectl } from '../../kubernetes/kit/kubectl.ts';
import { environmentOf } from '../../kubernetes/kit/steps/manual.ts';
import { repositoryDirectory, scratchDirectory } from '../../support/paths.ts';
import { WAIT_MS, type Reader } from '../reader.ts';

export const TAG = 'manual-test';
/** No client of these scenarios mounts a Secret. */
const GRACE_SECONDS = 1;

export async function withSite(
  isLoaded: boolean,
  work: (site: KubernetesCluster) => Promise<void>,
) {
  const cluster = await kubernetesCluster(false);
  try {
    if (!isLoaded) {
      const archive = join(scratchDirectory('manual'), 'image.tar');
      await buildImage(TAG, archive);
      await cluster.load(archive);
    }
    await work(cluster);
  } finally {
    await cluster.stop();
  }
}

/** Repeats a check until it passes. It pauses, because each attempt starts kubectl. */
export async function until(what: string, check: () => Promise<unknown>): Promise<void> {
  const attempt = () =>
    check().then(
      () => true,
      (error: unknown) => sleep(2_000).then(() => Promise.reject(error)),
    );
  await eventually(what, attempt, WAIT_MS);
}

export class Namespace extends Kubectl {
  release = 'binnacle';

  /** It is deleted after the scenario. */
  static async create(reader: Reader, name: string): Promise<Namespace> {
    const created = new Namespace(`manual-${name}`);
    await created.freshNamespace();
    reader.defer(
      async () =>
        void (await created.try(['delete', 'namespace', created.namespace, '--wait=false'])),
    );
    return created;
  }

  /** Creates the reader's current namespace, which the pages call `db`. */
  static async enter(reader: Reader, name: string): Promise<Namespace> {
    const kubectl = await Namespace.create(reader, name);
    const { namespace } = kubectl;
    const { KUBECONFIG, PATH } = await environmentOf({
      kubectl,
      namespace,
      directory: reader.directory,
    });
    Object.assign(reader.env, { KUBECONFIG, PATH: `${PATH}:${reader.env['PATH']}` });
    symlinkSync(join(repositoryDirectory, 'helm'), reader.path('helm'));
    reader.values['-n db'] = `-n ${namespace}`;
    reader.values['image.registry=registry.example.com'] =
      `image.tag=${TAG},tls.clientGraceSeconds=${GRACE_SECONDS}`;
    return kubectl;
  }

  /** Also leaves the settings in `values.yaml`. */
  static async install(reader: Reader, config: Config): Promise<void> {
    const values = { image: { tag: TAG }, tls: { clientGraceSeconds: GRACE_SECONDS }, ...config };
    writeFileSync(reader.path('values.yaml'), JSON.stringify(values));
    await reader.type('helm upgrade --install binnacle helm/binnacle -f values.yaml --wait');
  }

  binnacle(...args: string[]): Promise<string> {
    return this.run('exec', `${this.release}-0`, '--', 'binnacle', ...args);
  }

  field(object: string, path: string): Promise<string> {
    return this.run('get', object, '-o', `jsonpath={${path}}`);
  }

  /** Waits until exactly these keys start with a slash. */
  untilKeys(keys: readonly string[]): Promise<void> {
    return until(`the keys ${keys.join(', ')}`, async () => {
      const found = await this.binnacle('ctl', 'get', '/', '--prefix', '--keys-only');
      assert.deepEqual(found.split('\n').filter(Boolean), keys);
    });
  }

  untilVoters(count: number): Promise<void> {
    return until(`${count} voters`, async () => {
      assert.equal(
        await this.field(`statefulset/${this.release}`, '.status.readyReplicas'),
        `${count}`,
      );
      const members = (await this.binnacle('ctl', 'member', 'list')).split('\n');
      assert.deepEqual(
        members.map((line) => /, started, .*false$/.test(line)),
        Array(count).fill(true),
      );
      await this.binnacle('ctl', 'endpoint', 'health', '--cluster');
    });
  }
}
