// The members of one seed, each in its own memory cgroup.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as rpc from '../../node/src/foundation/wire/gen/rpc.ts';
import type { Method } from '../../node/src/foundation/wire/index.ts';
import { limitMemory } from '../bench/pressure/cgroups.ts';
import { SimRandom } from '../simulation/world/random.ts';
import { ROOT, enableAuth, logIn } from '../support/accounts.ts';
import { TestCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { CALL_TIMEOUT_MS, Client, callOf } from '../support/paced-client.ts';
import type { Transport } from '../support/transports.ts';
import { NAME } from './data.ts';
import { flagsOf, type Plan } from './plan.ts';

/** Without these variables, the launcher applies the image's settings. */
const UNSET = ['NODE_OPTIONS', 'MALLOC_ARENA_MAX', 'UV_THREADPOOL_SIZE'];

export class Site implements AsyncDisposable {
  readonly plan: Plan;
  readonly cluster: TestCluster;
  /** Receives the requests. It is a follower if there is one. */
  entry!: TestMember;
  /** The most memory that the kernel could not reclaim from a member. */
  peakBytes = 0;
  readonly #cleanup = new AsyncDisposableStack();
  readonly #exit = Promise.withResolvers<never>();
  readonly #end = new AbortController();
  #token: string | undefined;
  #isStopping = false;

  constructor(plan: Plan) {
    this.plan = plan;
    this.cluster = new TestCluster(mkdtempSync(join(tmpdir(), 'binnacle-test-')), undefined, []);
  }

  /** Rejects when a member exits without being stopped. */
  get exit(): Promise<never> {
    return this.#exit.promise;
  }

  /** Aborted when the seed ends. */
  get ended(): AbortSignal {
    return this.#end.signal;
  }

  get #auditPolicy(): string {
    return join(this.cluster.directory, 'audit-policy.yaml');
  }

  async create(): Promise<void> {
    const { plan, cluster } = this;
    await cluster.describe(plan.members, (index) => {
      const { command } = this.#cleanup.use(limitMemory(plan.limitBytes, index));
      const unset = UNSET.flatMap((name) => ['-u', name]);
      return { launch: () => ({ command: [...command, 'env', ...unset] }) };
    });
    for (const member of cluster.members)
      member.onRun = (isRunning) => {
        if (!isRunning && !this.#isStopping) this.#exit.reject(new Error(`${member.name} exited`));
      };
    const level = new SimRandom(plan.seed).fork('audit').pick(['metadata', 'request', 'response']);
    // Auditing the millions of puts that fill a member would take minutes.
    const rules = [{ level: 'none', verbs: ['put'], prefixes: [`${NAME}/`] }, { level }];
    writeFileSync(this.#auditPolicy, JSON.stringify({ rules }));
    const sampler = setInterval(() => this.#sample(), 50);
    this.#cleanup.defer(() => clearInterval(sampler));
    await this.#start(enableAuth);
  }

  /** Stops all members at once, so that none can rely on another's state when it starts. */
  async restart(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const { members } = this.cluster;
    this.#isStopping = true;
    await Promise.all(members.map((member) => member.stop(signal, CALL_TIMEOUT_MS)));
    // A member that has shut down raises the signal again, as etcd does.
    if (members.some((member) => member.exitSignal !== signal && member.exitCode !== 0))
      throw new Error(`a member did not shut down after ${signal}`);
    this.#isStopping = false;
    await this.#start();
  }

  connect(transport: Transport = 'grpc', member = this.entry): Client {
    return new Client(member.clientUrl, transport, this.#token);
  }

  /** Sends one request on a connection of its own. */
  async call<Req, Res>(
    method: Method<Req, Res>,
    fields: Partial<Req> = {},
    member = this.entry,
  ): Promise<Res> {
    using client = this.connect('grpc', member);
    return (await client.unary(callOf(method, fields))) as Res;
  }

  async metricsOf({ clientUrl }: TestMember): Promise<string[]> {
    return (await (await fetch(`${clientUrl}/metrics`)).text()).split('\n');
  }

  /** The largest value of a metric among the members. */
  async highest(metric: string): Promise<number> {
    const all = await Promise.all(this.cluster.members.map((member) => this.metricsOf(member)));
    const lines = all.flat().filter((line) => line.startsWith(`${metric} `));
    if (lines.length === 0) throw new Error(`no member reports ${metric}`);
    return Math.max(...lines.map((line) => Number(line.slice(metric.length))));
  }

  /** Each member's state and the end of its log, for the report of a failure. */
  async describe(): Promise<string> {
    const { members } = this.cluster;
    // A killed process is reported after its connections have closed.
    await Promise.race([...members.map((member) => member.ended()), sleep(2000)]);
    const stateOf = ({ isRunning, exitSignal, exitCode }: TestMember): string =>
      isRunning ? 'is still running' : `exited with ${exitSignal ?? exitCode}`;
    return members.map((one) => `${one.name} ${stateOf(one)}${lastWordsOf(one)}`).join('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true;
    this.#end.abort();
    await this.cluster.stop();
    await this.#cleanup.disposeAsync();
  }

  async #start(setUpAuth?: (client: Client) => Promise<void>): Promise<void> {
    const { plan, cluster } = this;
    this.ended.throwIfAborted();
    for (const member of cluster.members)
      member.start(flagsOf(plan, `${member.dataDir}-audit.log`, this.#auditPolicy));
    await cluster.untilHealthy(CALL_TIMEOUT_MS);
    this.entry = cluster.member(0);
    if (plan.features.includes('auth')) {
      using client = new Client(this.entry.clientUrl);
      await setUpAuth?.(client);
      this.#token = await logIn(client, ROOT);
    }
    const { header, leader } = await this.call(rpc.MaintenanceService.status);
    if (header!.memberId === leader) this.entry = cluster.members.at(-1)!;
  }

  #sample(): void {
    for (const { pid } of this.cluster.members.filter(({ isRunning }) => isRunning)) {
      const status = readFileSync(`/proc/${pid}/status`, 'utf8');
      const bytes = 1024 * Number(/RssAnon:\s*(\d+)/.exec(status)?.[1] ?? 0);
      this.peakBytes = Math.max(this.peakBytes, bytes);
    }
  }
}

/** The end of the log, without what any large load causes. */
function lastWordsOf({ logFile }: TestMember): string {
  const lines = readFileSync(logFile, 'utf8').trim().split('\n');
  const usual = /"level":"info"|request stats|took too long|^\s*\d+: 0x/;
  return lines
    .filter((line) => line !== '' && !usual.test(line))
    .slice(-3)
    .map((line) => `\n  ${line.slice(0, 250)}`)
    .join('');
}
