// A scenario's namespace, and the user who deploys there. That is a tenant: the namespace's
// `admin`, with Pod Security `restricted`, a ResourceQuota and a required label.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';
import type { RunOptions } from '../../support/process.ts';
import { print, succeed, until } from '../commands.ts';
import { coreObject, Kubectl, SCENARIO_LABEL } from './kubectl.ts';
import { PodLogs } from './pod-logs.ts';
import { LABEL_REQUIRED, TEAM } from './policies.ts';

const QUOTA = {
  pods: 14,
  persistentvolumeclaims: 8,
  'requests.cpu': 2,
  'requests.memory': '4Gi',
  'limits.memory': '24Gi',
};

/** Its kubectl methods run as the administrator. `env` has the user's credentials. */
export class Namespace extends Kubectl implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-e2e-'));
  readonly env = {
    KUBECONFIG: join(this.directory, 'kubeconfig'),
    PATH: `${join(repositoryDirectory, 'node/bin')}:${process.env['PATH']}`,
  };
  /** The name of the cluster in it. */
  release = 'binnacle';
  readonly #logs = new PodLogs(this, join(this.directory, 'pods'));
  #needsAdministrator = false;
  #hasFailed = false;

  static async create(prefix: string, needsAdministrator = false): Promise<Namespace> {
    const created = new Namespace(`${prefix}-${randomUUID().slice(0, 5)}`);
    created.#needsAdministrator = needsAdministrator;
    await created.provision();
    return created;
  }

  /** Deletes the namespace if it exists, and creates it with only its tenant and quota. */
  async provision(): Promise<void> {
    await this.createNamespace();
    await this.add('ResourceQuota', 'tenant', { spec: { hard: QUOTA } });
    await this.add('ServiceAccount', 'tenant');
    await this.run(
      'create',
      'rolebinding',
      'tenant',
      '--clusterrole=admin',
      `--serviceaccount=${this.namespace}:tenant`,
    );
    await this.#logIn();
  }

  /** Applies an object of the core API, with the required label. */
  add(kind: string, name: string, body: object = {}): Promise<void> {
    return this.apply(coreObject(kind, name, body, TEAM));
  }

  async #logIn(): Promise<void> {
    const { KUBECONFIG } = this.env;
    if (this.#needsAdministrator) return this.writeKubeconfig(KUBECONFIG);
    await this.writeKubeconfig(
      KUBECONFIG,
      await this.run('create', 'token', 'tenant', '--duration=4h'),
    );
    await assert.rejects(this.asUser('kubectl', ['get', 'nodes']), /Forbidden/);
  }

  async requireLabel(isRequired: boolean): Promise<void> {
    await this.run(
      'label',
      'namespace',
      this.namespace,
      isRequired ? `team=${TEAM.team}` : 'team-',
    );
    await until('the label policy', async () => {
      const { stderr } = await this.try(['create', 'configmap', 'x', '--dry-run=server']);
      return stderr.includes(LABEL_REQUIRED) === isRequired;
    });
  }

  /** Like `succeed`, with the user's credentials. */
  async asUser(
    program: string,
    args: readonly string[],
    options: RunOptions = {},
  ): Promise<string> {
    const log = (text: string) => appendFileSync(join(this.directory, 'commands.log'), `${text}\n`);
    log(`${new Date().toISOString()} $ ${program} ${args.join(' ')}`);
    const output = await succeed(program, args, {
      ...options,
      env: { ...this.env, ...options.env },
    });
    log(output);
    return output;
  }

  /** The namespace then stays until the next scenario starts. */
  async saveState(): Promise<void> {
    this.#hasFailed = true;
    const files = {
      'events.txt': ['events'],
      'objects.yaml': ['get', 'all,pvc,configmaps,quota', '-o=yaml'],
      'status.json': ['get', `configmap/${this.release}-status`, '-o=jsonpath={.data.*}'],
    };
    for (const [name, args] of Object.entries(files)) {
      const { stdout, stderr } = await this.try(args);
      writeFileSync(join(this.directory, name), stdout + stderr);
    }
    print((await this.try(['get', 'pods', '-o=wide'])).stdout);
    await this.run(
      'label',
      '--overwrite',
      `namespace/${this.namespace}`,
      `${SCENARIO_LABEL}=failed`,
    );
    print(`  The logs, Events and status are in ${this.directory}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#logs.stop();
    if (this.#hasFailed) return;
    await this.try(['delete', 'namespace', this.namespace, '--wait=false']);
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }
}
