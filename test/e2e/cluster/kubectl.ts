// kubectl in one namespace, by default as the administrator of the shared cluster.
import { writeFileSync } from 'node:fs';
import { Background, type Outcome } from '../../support/process.ts';
import { attempt, LIMIT_MS, succeed, until } from '../commands.ts';

/** The fields that the tests read. */
export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly spec: { readonly nodeName: string; readonly containers: readonly [{ image: string }] };
  readonly status: {
    readonly podIP: string;
    readonly containerStatuses?: readonly [
      { readonly restartCount: number; readonly ready: boolean },
    ];
  };
}

export const MEMBERS = '--selector=app.kubernetes.io/component=member';
export const SCENARIO_LABEL = 'binnacle.test/scenario';

export const isReady = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp === undefined && status.containerStatuses?.[0].ready === true;

export const coreObject = (
  kind: string,
  name: string,
  body: object = {},
  labels: object = {},
): object => ({ apiVersion: 'v1', kind, metadata: { name, labels }, ...body });

export class Kubectl {
  readonly namespace: string;
  readonly kubeconfig: string;
  readonly flags: readonly string[];

  constructor(namespace: string, kubeconfig = `${process.env['KUBECONFIG']}.shared`) {
    this.namespace = namespace;
    this.kubeconfig = kubeconfig;
    this.flags = [`--kubeconfig=${kubeconfig}`, `--namespace=${namespace}`];
  }

  /** Resolves whatever the exit status is. */
  try(args: readonly string[], input = ''): Promise<Outcome> {
    return attempt('kubectl', [...this.flags, ...args], { input });
  }

  run(...args: string[]): Promise<string> {
    return succeed('kubectl', [...this.flags, ...args]);
  }

  background(...args: string[]): Background {
    return new Background('kubectl', [...this.flags, ...args]);
  }

  async get<T>(kind: string, name: string): Promise<T | undefined> {
    const output = await this.run('get', kind, name, '--ignore-not-found', '-o=json');
    return output === '' ? undefined : (JSON.parse(output) as T); // the caller knows the kind
  }

  async list<T>(kind: string, ...flags: string[]): Promise<T[]> {
    return (JSON.parse(await this.run('get', kind, ...flags, '-o=json')) as { items: T[] }).items;
  }

  /** @param path a JSONPath without its braces */
  field(object: string, path: string, ...flags: string[]): Promise<string> {
    return this.run('get', object, ...flags, `-o=jsonpath={${path}}`);
  }

  async apply(...items: readonly unknown[]): Promise<void> {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await succeed('kubectl', [...this.flags, 'apply', '--server-side', '-f', '-'], { input });
  }

  async wait(condition: string, ...objects: string[]): Promise<void> {
    await this.run('wait', `--for=${condition}`, ...objects, `--timeout=${LIMIT_MS}ms`);
  }

  untilEvent(reason: string, text = ' '): Promise<void> {
    const messages = () => this.field('events', '..message', `--field-selector=reason=${reason}`);
    return until(`the Event ${reason}: ${text}`, async () => (await messages()).includes(text));
  }

  /** Runs a CronJob now, and returns its log. */
  async runCronJob(name: string): Promise<string> {
    const job = await this.run(
      'create',
      'job',
      `now-${Date.now()}`,
      `--from=cronjob/${name}`,
      '-o=name',
    );
    await this.wait('condition=Complete', job);
    return this.run('logs', job).finally(() => this.run('delete', job));
  }

  /** Its pods must meet the strictest Pod Security Standard. */
  async createNamespace(): Promise<void> {
    const labels = { [SCENARIO_LABEL]: 'true', 'pod-security.kubernetes.io/enforce': 'restricted' };
    await this.run('delete', 'namespace', this.namespace, '--ignore-not-found');
    await this.apply(coreObject('Namespace', this.namespace, {}, labels));
    await this.wait('create', 'serviceaccount/default');
    await this.wait('create', 'configmap/kube-root-ca.crt');
  }

  /** Writes a kubeconfig in which this is the current namespace, optionally for another user. */
  async writeKubeconfig(file: string, token?: string): Promise<void> {
    const view = await this.run('config', 'view', '--flatten', '--minify', '-o=json');
    const config = JSON.parse(view) as {
      users: [{ user: object }];
      contexts: [{ context: { namespace: string } }];
    };
    config.contexts[0].context.namespace = this.namespace;
    if (token !== undefined) config.users[0].user = { token };
    writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  }
}
