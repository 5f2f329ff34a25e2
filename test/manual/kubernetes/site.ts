// A reader's namespace in the cluster of the deployment tests.
import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { imageTag } from '../../e2e/cluster/images.ts';
import { Kubectl } from '../../e2e/cluster/kubectl.ts';
import { until } from '../../e2e/commands.ts';
import type { Config } from '../../e2e/installers/installer.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import type { Reader } from '../reader.ts';

/** No client of these scenarios mounts a Secret. */
const GRACE_SECONDS = 1;

export class Namespace extends Kubectl {
  release = 'binnacle';

  /** It is deleted after the scenario. */
  static async create(reader: Reader, name: string): Promise<Namespace> {
    const created = new Namespace(`manual-${name}`);
    await created.createNamespace();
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
    const [KUBECONFIG, PATH] = [reader.path('kubeconfig'), join(repositoryDirectory, 'node/bin')];
    await kubectl.writeKubeconfig(KUBECONFIG);
    Object.assign(reader.env, { KUBECONFIG, PATH: `${PATH}:${reader.env['PATH']}` });
    symlinkSync(join(repositoryDirectory, 'helm'), reader.path('helm'));
    reader.values['-n db'] = `-n ${namespace}`;
    reader.values['image.registry=registry.example.com'] =
      `image.tag=${await imageTag('current')},tls.clientGraceSeconds=${GRACE_SECONDS}`;
    return kubectl;
  }

  /** Also leaves the settings in `values.yaml`. */
  static async install(reader: Reader, config: Config): Promise<void> {
    const values = {
      image: { tag: await imageTag('current') },
      tls: { clientGraceSeconds: GRACE_SECONDS },
      ...config,
    };
    writeFileSync(reader.path('values.yaml'), JSON.stringify(values));
    await reader.type('helm upgrade --install binnacle helm/binnacle -f values.yaml --wait');
  }

  binnacle(...args: string[]): Promise<string> {
    return this.run('exec', `${this.release}-0`, '--', 'binnacle', ...args);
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
