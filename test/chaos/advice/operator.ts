// An operator of a cluster that requires a password, who runs `binnacle doctor` and the commands in
// its advice.
import { renameSync } from 'node:fs';
import { expect, onTestFinished } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import type { Finding } from '../../../node/src/tools/status/finding.ts';
import type { StateCode } from '../../../node/src/tools/status/states.ts';
import { ConsoleProcess } from '../../console/support/console.ts';
import { startCluster, type ClusterOptions } from '../../support/cluster.ts';
import { trackStates } from '../../support/doctor-states.ts';
import type { TestMember } from '../../support/member.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';

export const GOOD = 'balance=1000';
export const TEST_MS = 600_000;
const WAIT_MS = 120_000;
export const LOGIN = { user: 'root', password: 'secret' };
/** Findings that a busy machine causes, and the reminder to check the hardware after a rebuild. */
const HARMLESS = /ms to respond|is slow|and rebuilt it/;

const recordState = trackStates();

export async function operate(options: ClusterOptions = {}) {
  const flags = ['--bcrypt-cost=4', '--backend-batch-interval=10ms', ...(options.flags ?? [])];
  const cluster = await startCluster({ startTimeoutMs: WAIT_MS, ...options, flags });
  onTestFinished(() => cluster.stop());
  const operator = await Operator.of(cluster.endpoints, cluster.clientTls);
  const [m1, m2, m3] = cluster.members as [TestMember, TestMember, TestMember];
  return { cluster, operator, m1, m2, m3 };
}

type Access = { tls?: { caFile: string; certFile: string; keyFile: string } };

export class Operator {
  readonly #endpoints: readonly string[];
  readonly #access: Access;

  private constructor(endpoints: readonly string[], access: Access) {
    this.#endpoints = endpoints;
    this.#access = access;
  }

  /** Writes the data and enables authentication. */
  static async of(endpoints: readonly string[], tls?: Access['tls']): Promise<Operator> {
    const access = tls ? { tls } : {};
    using client = new Client({ endpoints, timeoutMs: WAIT_MS, ...access });
    await client.put('account', GOOD);
    // Later writes go to other pages.
    for (let i = 0; i < 10; i++) await client.put(`filler/${i}`, 'x'.repeat(2_000));
    await client.auth.addUser(LOGIN.user, LOGIN.password);
    await client.auth.grantRole(LOGIN.user, 'root');
    await client.auth.enable();
    return new Operator(endpoints, access);
  }

  /** Repeats `work` until it succeeds. */
  on<T>({ clientUrl }: { clientUrl: string }, work: (client: Client) => Promise<T>): Promise<T> {
    const attempt = async () => {
      using client = new Client({ endpoints: [clientUrl], ...LOGIN, ...this.#access });
      return { result: await work(client) };
    };
    return eventually(`a request to ${clientUrl}`, attempt, WAIT_MS).then(({ result }) => result);
  }

  try(args: readonly string[]) {
    const { tls } = this.#access;
    const environment = {
      ...(tls && {
        ETCDCTL_CACERT: tls.caFile,
        ETCDCTL_CERT: tls.certFile,
        ETCDCTL_KEY: tls.keyFile,
      }),
      ETCDCTL_ENDPOINTS: this.#endpoints.join(),
      ETCDCTL_USER: `${LOGIN.user}:${LOGIN.password}`,
    };
    return runBinnacle(args, environment, WAIT_MS);
  }

  async run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.try(args);
    expect(code, `binnacle ${args.join(' ')}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /**
   * Waits until doctor reports the state.
   * @param advice what the test does next, in the words of the advice
   */
  async sees(state: StateCode, advice: string, ...flags: string[]): Promise<Finding> {
    const found = await this.finds((all) => all.find((one) => one.state === state), flags);
    expect(found.advice).toContain(advice);
    recordState(state);
    if (flags.length === 0) await this.#displaysAgree();
    return found;
  }

  /** They look at different moments, so a cluster that is changing gets more attempts. */
  async #displaysAgree(): Promise<void> {
    const { tls } = this.#access;
    const files = tls ? ['--cacert', tls.caFile, '--cert', tls.certFile, '--key', tls.keyFile] : [];
    const login = `--user=${LOGIN.user}:${LOGIN.password}`;
    await using web = await ConsoleProcess.start(this.#endpoints, login, ...files);
    const attempt = async () => {
      const [text, json, health] = await Promise.all([
        this.try(['doctor']),
        this.try(['doctor', '-w', 'json']),
        fetch(`${web.url}api/health`).then((response) => response.json()),
      ]);
      const { code, title, isHealthy } = JSON.parse(json.stdout).at(-1).cluster;
      expect(health).toMatchObject({ state: { code, isHealthy } });
      expect([text.stdout.split('\n')[0], text.code]).toEqual([`${title}.`, isHealthy ? 0 : 1]);
      return true;
    };
    await eventually('the same state in all displays', attempt, WAIT_MS);
  }

  /** Like `sees`, for a finding that has no state code. */
  async reads(what: string, advice: string, ...flags: string[]): Promise<Finding> {
    const found = await this.finds((all) => all.find((one) => one.what.includes(what)), flags);
    expect(found.advice).toContain(advice);
    return found;
  }

  finds<T>(
    select: (findings: Finding[]) => T | undefined | false,
    flags: string[] = [],
  ): Promise<T> {
    const attempt = async (): Promise<T> => {
      const { stdout, stderr } = await this.try(['doctor', '-w', 'json', ...flags]);
      const selected = select(JSON.parse(stdout || '[{}]') as Finding[]);
      if (!selected) throw new Error(`${stdout}${stderr}`.replaceAll(/\s+/g, ' '));
      return selected;
    };
    return eventually("doctor's findings", attempt, WAIT_MS);
  }

  /** Runs every command of the advice, in order. */
  async follows({ advice }: Finding): Promise<void> {
    const commands = [...advice.matchAll(/`binnacle (.*?)`/g)];
    expect(commands).not.toEqual([]);
    for (const [, command] of commands) await this.run(...command!.split(' '));
  }

  savesSnapshot(clientUrl: string, file: string): Promise<string> {
    return new Operator([clientUrl], this.#access).run('ctl', 'snapshot', 'save', file);
  }

  async makesLeader(member: TestMember): Promise<void> {
    await this.on(member, async ({ maintenance }) => {
      const { header, leader } = await maintenance.status(member.clientUrl);
      using client = new Client({ endpoints: this.#endpoints, ...LOGIN, ...this.#access });
      if (leader !== header.memberId) await client.maintenance.moveLeader(header.memberId);
    });
  }

  /** Removes the member, and adds it again with an empty disk. */
  async replaces(member: TestMember, via: TestMember, how: 'add' | 'addLearner' = 'add') {
    await member.kill();
    renameSync(member.dataDir, `${member.dataDir}-${Date.now()}`);
    await this.on(via, async ({ cluster }) => {
      const { members } = await cluster.list();
      const old = members.find(({ peerUrls }) => peerUrls.includes(member.peerUrl));
      if (old !== undefined) await cluster.remove(old.id);
      await cluster[how]([member.peerUrl]);
    });
    member.start(['--initial-cluster-state=existing']);
  }

  /**
   * Every member has the data, accepts a new key and requires a login, and doctor finds no problem.
   */
  async hasHealthyCluster(...flags: string[]): Promise<void> {
    for (const clientUrl of this.#endpoints) {
      await this.on({ clientUrl }, (client) => client.put(`new/${performance.now()}`, ''));
      expect((await this.on({ clientUrl }, (client) => client.get('account')))?.text()).toBe(GOOD);
      using stranger = new Client({ endpoints: [clientUrl], timeoutMs: WAIT_MS, ...this.#access });
      await expect(stranger.get('account')).rejects.toThrow(
        this.#access.tls ? 'permission denied' : 'user name is empty',
      );
    }
    await this.finds(
      (all) => all.every(({ severity, what }) => severity === 'note' || HARMLESS.test(what)),
      flags,
    );
  }
}
