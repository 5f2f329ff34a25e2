// The installation that a scenario operates. After each step, it checks the members and what the
// bystanders have seen.
import assert from 'node:assert/strict';
import type { RolledBack } from '../../support/ledger.ts';
import { commandsOf, runInTerminal, withValues } from '../../support/manual.ts';
import { imageTag } from '../cluster/images.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { TEAM } from '../cluster/policies.ts';
import type { Version } from '../cluster/releases.ts';
import { attempt, print, until } from '../commands.ts';
import type { Config, Installer } from '../installers/installer.ts';
import { Bystander } from './bystander.ts';
import { Members } from './members.ts';
import { MountedSecret } from './mounted-secret.ts';

export const DEFAULTS: Config = {
  members: 3,
  commonLabels: TEAM,
  // All nodes share one machine, where starting pods can stall the leader for over a second.
  extraFlags: ['--heartbeat-interval=500', '--election-timeout=5000'],
  resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '1Gi' } },
  storage: { size: '2Gi', quota: '128MiB', labels: TEAM },
  // The bystanders see a changed Secret at once, whereas a kubelet takes up to 90 s.
  tls: { clientGraceSeconds: 1 },
  backup: { enabled: false },
};

/** The longest time without an acknowledged write. */
const PAUSE_LIMITS_MS = { none: 5_000, failures: 5_000, restart: 30_000, outage: Infinity };

export interface Effects {
  /** Requests may fail: those in flight, while all members restart, or for any time. */
  readonly disruption?: keyof typeof PAUSE_LIMITS_MS;
  /** No member may restart. */
  readonly keepsPods?: boolean;
  /** Runs in place of the installer's usual command. */
  readonly by?: () => Promise<unknown>;
}

export class Store<Tool extends Installer = Installer> extends AsyncDisposableStack {
  readonly namespace: Namespace;
  readonly installer: Tool;
  readonly secret: MountedSecret;
  readonly members: Members;
  /** It has read its certificates only once. */
  readonly oldClient: Bystander;
  readonly bystanders: Set<Bystander>;
  config = DEFAULTS;
  /** The output of the last deployment. */
  output = '';
  #version: Version | undefined;
  #clusterId: bigint | undefined;
  #wasRestored = false;
  #wasRecovered = false;
  #isInstalled = false;

  constructor(namespace: Namespace, installer: Tool) {
    super();
    this.namespace = this.use(namespace);
    this.installer = installer;
    this.defer(async () => void (await installer.stop?.()));
    this.secret = this.use(new MountedSecret(namespace, `${namespace.release}-client-tls`));
    this.members = new Members(namespace, this.secret);
    this.oldClient = this.use(new Bystander('old/', this.secret, false));
    this.bystanders = new Set([this.use(new Bystander('go/', this.secret)), this.oldClient]);
  }

  /** Selects the chart, program and image of the next deployments. */
  async useVersion(version: Version): Promise<void> {
    await this.namespace.requireLabel(true);
    this.#version = version;
    this.config = {
      ...this.config,
      image: { registry: 'localhost', tag: await imageTag(version) },
    };
  }

  /** Edits the configuration without deploying it. Top-level sections are merged. */
  async configure(change: Config): Promise<void> {
    if (this.#version === undefined) await this.useVersion('current');
    this.config = merged(this.config, change);
    const version = this.#version!;
    // 0.9.0 needs these settings to keep the bystanders connected.
    const tls = version === '0.9.0' ? { oldCaIdleMinutes: 60, rotateInBackground: true } : {};
    await this.installer.configure(merged({ tls }, this.config), version);
  }

  async install(config: Config = {}, effects: Effects = {}): Promise<void> {
    await this.configure(config);
    await this.step(`install ${this.#version}`, effects, async () => {
      this.output = String(await (effects.by?.() ?? this.installer.deploy()));
      this.#isInstalled = true;
      await this.restartClients();
      await this.members.assertConfigured(this.config);
    });
  }

  /** Deploys a change. It must be complete as soon as the installer reports success. */
  change(change: Config, effects: Effects = {}): Promise<void> {
    return this.step(
      `deploy ${this.#version} with ${JSON.stringify(change)}`,
      effects,
      async () => {
        await this.configure(change);
        this.output = String(await (effects.by?.() ?? this.installer.deploy()));
        await this.members.assertConfigured(this.config);
      },
    );
  }

  /** Upgrades or rolls back. */
  async changeVersion(version: Version, change: Config = {}, effects?: Effects): Promise<void> {
    await this.useVersion(version);
    await this.change(change, effects);
  }

  /** Waits until the status reports that the configuration is applied, which must then be true. */
  async untilApplied(): Promise<void> {
    await until('the status', async () =>
      assert.match(await this.report('status'), /config +applied/),
    );
    await this.members.assertConfigured(this.config);
  }

  async step(title: string, effects: Effects, work: () => Promise<unknown>): Promise<void> {
    const beganMs = Date.now();
    const processes = effects.keepsPods === true ? await this.members.processes() : undefined;
    await work();
    await until('the members', () => this.members.assertVoters(this.config.members ?? 3));
    if (processes !== undefined) assert.deepEqual(await this.members.processes(), processes);
    const { clusterId } = (await this.members.list()).header;
    const isNew = clusterId !== (this.#clusterId ?? clusterId);
    assert.equal(
      isNew,
      this.#wasRestored,
      'a restore, and nothing else, must change the cluster ID',
    );
    await this.members.assertConsistent(this.config.members ?? 3);
    const seen = await Promise.all([...this.bystanders].map((each) => this.#check(each, effects)));
    this.#clusterId = clusterId;
    this.#wasRestored = this.#wasRecovered = false;
    print(`  ok   ${this.namespace.namespace}: ${title}: ${seen[0]} (${Date.now() - beganMs} ms)`);
  }

  async #check(bystander: Bystander, { disruption = 'none' }: Effects): Promise<string> {
    const wentBack = this.#wasRestored || this.#wasRecovered;
    await this.members.call((client) => bystander.verify(client, wentBack));
    const failures = bystander.failures.splice(0);
    const pauseMs = Math.round(bystander.longestPauseMs);
    bystander.longestPauseMs = 0;
    if (disruption === 'none') assert.deepEqual(failures, []);
    assert.ok(pauseMs <= PAUSE_LIMITS_MS[disruption], `no write succeeded for ${pauseMs} ms`);
    return `${failures.length} failed requests, longest pause ${pauseMs} ms`;
  }

  /** Call in the step that restores. Exactly the writes in this range must then be gone. */
  expectRestored(range: RolledBack): void {
    this.#wasRestored = true;
    for (const { ledger } of this.bystanders) ledger.rollBack(range);
  }

  /** Call in the step that recovers from a lost quorum. It must end the watches, but keep the ID. */
  expectRecovered(lost?: RolledBack): void {
    this.#wasRecovered = true;
    if (lost) for (const { ledger } of this.bystanders) ledger.rollBack(lost);
  }

  /** The revisions of all acknowledged writes. */
  get acknowledged(): number[] {
    return [...this.bystanders].flatMap(({ ledger }) =>
      ledger.writes.map(({ revision }) => revision),
    );
  }

  /** As applications need after a change of scheme, or when the Service has a new address. */
  async restartClients(): Promise<void> {
    const { members, namespace } = this;
    const login = `secret/${namespace.release}-login`;
    members.address = await namespace.field(`service/${namespace.release}`, '.spec.clusterIP');
    members.hasTls = this.config.tls?.mode !== 'plain';
    members.password = atob(await namespace.field(login, '.data.password', '--ignore-not-found'));
    for (const each of this.bystanders)
      await each.start(members.address, members.hasTls, members.password);
  }

  /** Follows another Secret, once it has a certificate. */
  async mount(name: string, namespace = this.namespace): Promise<MountedSecret> {
    const secret = this.use(new MountedSecret(namespace, name));
    await secret.untilIssued();
    return secret;
  }

  async assertNoDiff(): Promise<void> {
    if (this.#isInstalled && this.#version === 'current') await this.installer.assertNoDiff();
  }

  /** Only the data may remain. */
  async uninstall(by = () => this.installer.uninstall()): Promise<void> {
    const claims = () => this.namespace.field('pvc', '.items[*].metadata.uid');
    const before = await claims();
    await by();
    this.#isInstalled = false;
    const kinds = 'all,serviceaccounts,roles,rolebindings,pdb,networkpolicies,leases';
    const left = () =>
      this.namespace.run(
        'get',
        kinds,
        `-l=app.kubernetes.io/instance=${this.namespace.release}`,
        '-o=name',
      );
    await until('the garbage collector', async () => assert.equal(await left(), ''), 180_000);
    assert.equal(await claims(), before);
  }

  /** `kubectl binnacle`, as the user. */
  plugin(...args: string[]): Promise<string> {
    return this.namespace.asUser('kubectl', ['binnacle', ...args]);
  }

  /** These commands report their findings with the exit status too. */
  async report(command: 'status' | 'doctor'): Promise<string> {
    return (await attempt('kubectl', ['binnacle', command], { env: this.namespace.env })).stdout;
  }

  /** `binnacle` in the first member's pod. */
  exec(...args: string[]): Promise<string> {
    return this.namespace.run('exec', `${this.namespace.release}-0`, '--', 'binnacle', ...args);
  }

  /** Runs a block of the manual as the user, and confirms its prompts. */
  follow(block: string, values: Record<string, string> = {}): Promise<string> {
    const { directory: cwd, env } = this.namespace;
    return runInTerminal(withValues(commandsOf(block), values), {
      cwd,
      env: { ...process.env, ...env },
    });
  }
}

function merged(base: Config, change: Config): Config {
  const isSection = (value: unknown): value is object =>
    typeof value === 'object' && !Array.isArray(value);
  const result: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(change)) {
    const before = result[key];
    result[key] = isSection(before) && isSection(value) ? { ...before, ...value } : value;
  }
  return result;
}
