// A StatefulSet without Kubernetes: processes that act as its pods on loopback addresses, and a
// fake API server with the few objects that they read. `scale` mimics the controller with
// podManagementPolicy Parallel.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeApi } from '../../node/src/operations/kubernetes/testing/fake-api.ts';
import { BINARY } from './binary.ts';
import { runBinnacle, type Outcome } from './run-binnacle.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';

const NAME = 'store';
const statefulSetsIn = (namespace: string) => `/apis/apps/v1/namespaces/${namespace}/statefulsets`;
const configMapsIn = (namespace: string) => `/api/v1/namespaces/${namespace}/configmaps`;
/** The termination grace period that the chart sets. */
const GRACE_MS = 60_000;
const COMMAND_LIMIT_MS = 60_000;

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** One pod: a process and its volume. */
export class TestPod {
  readonly name: string;
  readonly host: string;
  readonly volume: string;
  readonly logFile: string;
  private readonly flags: readonly string[];
  private readonly environment: () => Readonly<Record<string, string>>;
  private child: ChildProcess | undefined;

  constructor(
    set: {
      readonly directory: string;
      readonly net: string;
      readonly namespace: string;
      readonly flags: readonly string[];
      readonly api: () => string;
    },
    i: number,
  ) {
    this.name = `${NAME}-${i}`;
    this.host = `${set.net}.${i + 1}`;
    this.volume = join(set.directory, this.name);
    this.flags = set.flags;
    this.logFile = join(set.directory, `${this.name}.log`);
    this.environment = () => ({
      POD_NAME: this.name,
      POD_NAMESPACE: set.namespace,
      BINNACLE_TEST_POD_HOSTS: `${set.net}.%d`,
      BINNACLE_TEST_KUBERNETES_API: set.api(),
    });
  }

  get clientUrl(): string {
    return `http://${this.host}:2379`;
  }

  get isRunning(): boolean {
    return (
      this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null
    );
  }

  get log(): string {
    return existsSync(this.logFile) ? readFileSync(this.logFile, 'utf8') : '';
  }

  start(): void {
    const log = openSync(this.logFile, 'a');
    const args = [
      '--discovery-mode=kubernetes',
      `--kubernetes-statefulset=${NAME}`,
      `--data-dir=${this.volume}/data`,
      ...this.flags,
    ];
    const environment = { ...process.env, ...this.environment() };
    const child = spawn(BINARY, args, { stdio: ['ignore', log, log], env: environment });
    closeSync(log);
    running.add(child);
    child.once('exit', () => running.delete(child));
    this.child = child;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const { child } = this;
    if (child === undefined || !this.isRunning) return;
    const ended = once(child, 'exit');
    child.kill(signal);
    const timer = setTimeout(() => child.kill('SIGKILL'), GRACE_MS);
    await ended;
    clearTimeout(timer);
  }

  /** SIGSTOP makes the pod unreachable, and SIGCONT brings it back. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.child?.kill(signal);
  }

  /** Runs the command line, as with `kubectl exec`. */
  binnacle(...args: readonly string[]): Promise<Outcome> {
    const tlsDir = `${this.volume}-tls`;
    mkdirSync(tlsDir, { recursive: true });
    writeFileSync(join(tlsDir, 'policy.json'), '{"accept":"plain","advertise":"http"}');
    const environment = { ...this.environment(), BINNACLE_TLS_DIR: tlsDir };
    return runBinnacle(args, environment, COMMAND_LIMIT_MS);
  }

  /** Simulates losing the volume. */
  wipe(): void {
    rmSync(this.volume, { recursive: true, force: true });
  }

  /** Returns the status and body of the `live`, `startup` or `ready` probe. */
  async probe(name: string): Promise<{ status: number; text: string }> {
    const response = await fetch(`http://${this.host}:2381/probe/${name}`);
    return { status: response.status, text: (await response.text()).trim() };
  }

  async isReady(): Promise<boolean> {
    return (await this.probe('ready').catch(() => ({ status: 0 }))).status === 200;
  }
}

export class TestStatefulSet {
  readonly api = new FakeApi();
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-pods-'));
  private readonly net: string;
  private readonly namespace: string;
  private readonly flags: readonly string[];
  private pods: TestPod[] = [];

  /**
   * `net` is the first three octets of a loopback address, such as 127.0.61. The pod's number is
   * the fourth.
   */
  constructor(net: string, flags: readonly string[] = [], namespace = 'shop') {
    this.namespace = namespace;
    this.net = net;
    this.flags = flags;
  }

  pod(ordinal: number): TestPod {
    const { directory, net, namespace, flags } = this;
    while (this.pods.length <= ordinal)
      this.pods.push(
        new TestPod(
          { directory, net, namespace, flags, api: () => this.api.url },
          this.pods.length,
        ),
      );
    const pod = this.pods[ordinal];
    if (pod === undefined) throw new Error('was just made');
    return pod;
  }

  /** The pods for this replica count. */
  members(replicas: number): TestPod[] {
    return Array.from({ length: replicas }, (_, i) => this.pod(i));
  }

  async begin(replicas: number): Promise<void> {
    await this.api.start();
    this.putProgress({});
    await this.scale(replicas);
  }

  /** Resolves once surplus pods have exited. New pods may still be starting. */
  async scale(replicas: number): Promise<void> {
    this.want(replicas);
    for (const pod of this.members(replicas)) if (!pod.isRunning) pod.start();
    await Promise.all(this.pods.slice(replicas).map((pod) => pod.stop()));
  }

  /** Changes only the StatefulSet in the API server. */
  want(replicas: number, metadata: Readonly<Record<string, unknown>> = {}): void {
    this.api.put(statefulSetsIn(this.namespace), {
      metadata: { name: NAME, ...metadata },
      spec: { replicas },
    });
  }

  forgetStatefulSet(): void {
    this.api.remove(statefulSetsIn(this.namespace), NAME);
  }

  forgetRecord(): void {
    this.api.remove(configMapsIn(this.namespace), `${NAME}-cluster`);
  }

  /** Writes the ConfigMap directly, as a process that then died would leave it. */
  putRecord(record: Readonly<Record<string, unknown>>): void {
    const data = { record: JSON.stringify(record) };
    this.api.put(configMapsIn(this.namespace), {
      metadata: { name: `${NAME}-cluster` },
      data,
    });
  }

  /** Without data, the Secret is as the reconciler creates it. */
  putProgress(data: Readonly<Record<string, string>>): void {
    const secret = { metadata: { name: `${NAME}-progress` }, data };
    this.api.put(`/api/v1/namespaces/${this.namespace}/secrets`, secret);
  }

  get progress(): Record<string, string> {
    const secret = this.api.peek('secrets', this.namespace, `${NAME}-progress`);
    return secret?.['data'] as Record<string, string>; // members write it
  }

  get record(): Record<string, unknown> | undefined {
    const data = this.api.peek('configmaps', this.namespace, `${NAME}-cluster`)?.['data'];
    const text = (data as { record?: string } | undefined)?.record; // the member writes it
    return text === undefined ? undefined : (JSON.parse(text) as Record<string, unknown>);
  }

  get events(): { reason: string; message: string }[] {
    return this.api.all('events', this.namespace).map(({ reason, message, ...rest }) => ({
      ...rest,
      reason: String(reason),
      message: String(message),
    }));
  }

  async untilReady(replicas: number, timeoutMs = 55_000): Promise<void> {
    await eventually(
      `${replicas} ready pods`,
      async () =>
        (await Promise.all(this.members(replicas).map((pod) => pod.isReady()))).every(Boolean),
      timeoutMs,
    );
  }

  async end(): Promise<void> {
    await Promise.all(this.pods.map((pod) => pod.stop('SIGKILL')));
    await this.api.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
