// Observes the members themselves, to check what a tool or the status reports about them.
import assert from 'node:assert/strict';
import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { imageNamed } from '../cluster/images.ts';
import { isReady, MEMBERS, type Pod } from '../cluster/kubectl.ts';
import type { Namespace } from '../cluster/namespace.ts';
import type { Config } from '../installers/installer.ts';
import type { MountedSecret } from './mounted-secret.ts';

export class Members {
  /** The address of the client Service, and whether clients use TLS. */
  address = '';
  hasTls = true;
  /** Of the root user, if clients need one. */
  password = '';
  readonly #namespace: Namespace;
  readonly #secret: MountedSecret;

  constructor(namespace: Namespace, secret: MountedSecret) {
    this.#namespace = namespace;
    this.#secret = secret;
  }

  /** A client with the certificates that the Secret has now. */
  connect({
    address = this.address,
    hasTls = this.hasTls,
    secret = this.#secret,
    timeoutMs = 20_000,
  } = {}): Client {
    const endpoints = [`${hasTls ? 'https' : 'http'}://${address}:2379`];
    const login = this.password !== '' && { user: 'root', password: this.password };
    return new Client({ endpoints, timeoutMs, ...login, ...(hasTls && { tls: secret.tls }) });
  }

  async call<T>(
    work: (client: Client) => Promise<T>,
    options?: Parameters<Members['connect']>[0],
  ): Promise<T> {
    using client = this.connect(options);
    return await work(client);
  }

  list() {
    return this.call((client) => client.cluster.list());
  }

  async revision(): Promise<number> {
    return (await this.call((client) => client.range('any'))).revision;
  }

  /** In the order of their ordinals. */
  pods(): Promise<Pod[]> {
    return this.#namespace.list<Pod>('pods', MEMBERS);
  }

  /** An entry changes when its pod is recreated or its container restarts. */
  async processes(): Promise<string[]> {
    return (await this.pods()).map(
      ({ metadata, status }) =>
        `${metadata.name} ${metadata.uid} ${status.containerStatuses?.[0].restartCount}`,
    );
  }

  async volumes(): Promise<string[]> {
    return (await this.#namespace.field('pvc', '.items[*].metadata.uid', MEMBERS)).split(' ');
  }

  async leader(): Promise<Pod> {
    const { leader } = await this.call((client) =>
      client.maintenance.status(this.#url(this.address)),
    );
    const name = (await this.list()).members.find(({ id }) => id === leader)?.name;
    return (
      (await this.pods()).find(({ metadata }) => metadata.name === name) ?? assert.fail('no leader')
    );
  }

  #url(host: string, port = 2379): string {
    return `${this.hasTls ? 'https' : 'http'}://${host}:${port}`;
  }

  /** The cluster consists of this many voters, and their pods are ready. Returns those. */
  async assertVoters(count: number): Promise<Pod[]> {
    const { release, namespace } = this.#namespace;
    const names = Array.from({ length: count }, (_, ordinal) => `${release}-${ordinal}`);
    const domain = `${release}-headless.${namespace}.svc.cluster.local`;
    const [pods, { members }] = await Promise.all([this.pods(), this.list()]);
    assert.deepEqual(
      members
        .map(
          ({ name, isLearner, peerUrls }) => `${name} ${isLearner ? 'learner' : peerUrls.join()}`,
        )
        .sort(),
      names.map((name) => `${name} ${this.#url(`${name}.${domain}`, 2380)}`),
    );
    assert.deepEqual(
      pods.filter(isReady).map(({ metadata }) => metadata.name),
      names,
    );
    return pods.filter(isReady);
  }

  /** The members run as configured. It does not wait. */
  async assertConfigured({ members = 3, image, placement, tls }: Config): Promise<void> {
    const pods = await this.assertVoters(members);
    const updated = await this.#namespace.field(
      `statefulset/${this.#namespace.release}`,
      '.status.updatedReplicas',
    );
    assert.ok(Number(updated) >= members, `only ${updated} members have the new pod template`);
    const labels = Object.entries(placement?.nodeSelector ?? {}).map((pair) => pair.join('='));
    const nodes = await this.#namespace.field(
      'nodes',
      '..metadata.name',
      `--selector=${labels.join()}`,
    );
    for (const { spec, status } of pods) {
      if (image?.tag !== undefined)
        assert.equal(spec.containers[0].image, imageNamed(`${image.tag}`));
      assert.ok(nodes.split(' ').includes(spec.nodeName), `${spec.nodeName} is not selected`);
      const probe: unknown = await (await fetch(`http://${status.podIP}:2381/probe/tls`)).json();
      assert.partialDeepStrictEqual(probe, { policy: { accept: tls?.mode ?? 'mutual' } });
    }
  }

  /** The certificate that each member presents to clients. */
  async certificates(): Promise<X509Certificate[]> {
    const presented = async ({ status }: Pod): Promise<X509Certificate> => {
      const socket = connect(2379, status.podIP, { ...this.#secret.tls, servername: 'localhost' });
      await once(socket, 'secureConnect');
      const certificate = socket.getPeerX509Certificate()!;
      socket.destroy();
      return certificate;
    };
    return Promise.all((await this.pods()).filter(isReady).map(presented));
  }

  /** All members have the same data, and no alarm is active. */
  async assertConsistent(count: number): Promise<void> {
    using client = this.connect();
    const revision = await this.revision();
    const hashOf = async ({ status }: Pod) =>
      (await client.maintenance.hashKv(this.#url(status.podIP), { revision })).hash;
    // Just after a node has restarted, its pod is still listed with the old address.
    const read = async () => Promise.all((await this.assertVoters(count)).map(hashOf));
    const hashes = new Set(await eventually('the hashes', read, 120_000));
    assert.equal(hashes.size, 1, 'the members have different hashes');
    assert.deepEqual(await client.maintenance.alarms(), []);
  }
}
