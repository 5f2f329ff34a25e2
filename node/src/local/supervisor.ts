// Keeps the members running and reconciles the cluster with cluster.yaml.
import * as fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../base/index.ts';
import { commandLineFor } from '../platform/index.ts';
import { hasStandby, type ClusterConfig } from '../cluster-config/index.ts';
import { Archiver } from './archiver.ts';
import { writeAuditPolicy } from './audit-policy.ts';
import { awaitMembers } from './await-members.ts';
import { LocalClients } from './clients.ts';
import { ConfigWatch } from './config-watch.ts';
import { memberFlags } from './member-flags.ts';
import { MemberProcess } from './member-process.ts';
import { MemberSettings } from './member-settings.ts';
import type { Notices } from './notices.ts';
import { Observer, type MemberView } from './observer.ts';
import type { Paths } from './paths.ts';
import { issueCertificates, type Prepared } from './prepare.ts';
import { digestOf } from './rotation-file.ts';
import { rotateOnce } from './rotation.ts';
import { ARCHIVER, removeRun, writeRun, type ConfigStatus } from './run-file.ts';
import { scaleOnce, type ScalingHost } from './scaling.ts';
import type { LocalRole } from './standby.ts';
import { isStandby, type ClusterState, type MemberState } from './state.ts';
import { refreshTrust } from './trust-bundle.ts';

const CONFIG_INTERVAL_MS = 300;
/** How often the membership is checked when no change is in progress. */
const IDLE_SCALE_INTERVAL_MS = 10_000;
const BUSY_SCALE_INTERVAL_MS = 250;
const RETRY_INTERVAL_MS = 1000;
const CERTIFICATE_INTERVAL_MS = 3600 * 1000;

export interface SupervisorOptions {
  readonly paths: Paths;
  readonly prepared: Prepared;
  readonly notices: Notices;
  readonly detached: boolean;
}

export class Supervisor implements ScalingHost {
  readonly paths: Paths;
  readonly notices: Notices;
  readonly observer: Observer;
  readonly state: ClusterState;
  readonly startedAt = new Date();
  config: ClusterConfig;
  /** False once .binnacle was deleted. A new one may belong to another supervisor. */
  hasDirectory = true;
  /** False while the members' processes must not run, as on a standby. */
  runsMembers = false;
  private readonly lock: Prepared['lock'];
  private readonly watch: ConfigWatch;
  private readonly archiver: Archiver;
  private readonly clients: LocalClients;
  private readonly detached: boolean;
  private readonly processes = new Map<string, MemberProcess>();
  private readonly settings: MemberSettings;
  private readonly stopping = new AbortController();
  private role: LocalRole | undefined;
  private roleEnded: Promise<void> | undefined;
  /** What run.json contains, or undefined after a failed write. */
  private noted: string | undefined = '';
  private certificateWork: string | undefined = 'checking the certificates';
  private lastScaleProblem = '';
  private nextScaleMs = 0;
  private nextCertificatesMs = 0;

  constructor(options: SupervisorOptions) {
    const { paths, prepared, notices, detached } = options;
    this.paths = paths;
    this.notices = notices;
    this.detached = detached;
    this.config = prepared.config;
    this.state = prepared.state;
    this.lock = prepared.lock;
    this.observer = new Observer(paths);
    this.archiver = new Archiver(paths, notices, () => this.noteProcesses());
    this.clients = new LocalClients(paths, notices, () => this.observer.forget());
    this.watch = new ConfigWatch(paths, prepared.configText, this.config, notices);
    this.settings = new MemberSettings(paths, this.config);
  }

  get desired(): number {
    return this.config.members;
  }

  get isStopping(): boolean {
    return this.stopping.signal.aborted;
  }

  /**
   * Starts all members and resolves when they are serving, or with false if the supervisor is
   * stopped first. Does not wait for joining or leaving members, which `run` handles.
   */
  async start(): Promise<boolean> {
    writeAuditPolicy(this.paths, this.config);
    await this.startRole();
    if (this.role === undefined) this.startMembers();
    if (await awaitMembers(this)) await this.clients.poll(this.config, this.state);
    return !this.isStopping;
  }

  /** Runs until `stop`. */
  async run(): Promise<void> {
    while (!this.isStopping) {
      const config = this.watch.poll(this.state);
      if (config !== undefined) this.applyConfig(config);
      await this.startRole();
      if (this.runsMembers) await this.archiver.configure(this.config);
      if (refreshTrust(this.paths, this.config)) {
        this.nextCertificatesMs = 0;
        this.clients.refresh();
      }
      // Not awaited, so that a cluster without quorum can still be repaired.
      void this.clients.poll(this.config, this.state, !this.runsMembers);
      if (Date.now() >= this.nextCertificatesMs) await this.renew();
      if (!this.isStopping) this.noteProcesses();
      if (this.runsMembers && Date.now() >= this.nextScaleMs) await this.maintain();
      await this.pause(CONFIG_INTERVAL_MS);
    }
  }

  poll(withRates: boolean): Promise<MemberView[]> {
    return this.settings.observe(() =>
      this.observer.poll(
        this.state,
        (name) => this.processes.get(name) ?? { isStandby: isStandby(this.state) },
        withRates,
      ),
    );
  }

  /** Stops all members and releases the lock. A second call kills any that are still running. */
  async stop(): Promise<void> {
    if (this.isStopping) {
      for (const process of this.processes.values()) process.kill();
      this.archiver.kill();
      return;
    }
    this.stopping.abort();
    this.clients.stop();
    // First, so that it can upload the last writes.
    await this.archiver.stop();
    await Promise.all([this.roleEnded, this.stopMembers()]);
    if (this.hasDirectory) removeRun(this.paths);
    await this.lock.release();
  }

  startMembers(): void {
    if (this.runsMembers || this.isStopping) return;
    this.runsMembers = true;
    this.nextScaleMs = 0;
    for (const member of this.state.members) if (this.mayStart(member)) this.launch(member);
  }

  async stopMembers(): Promise<void> {
    this.runsMembers = false;
    await this.archiver.pause();
    await Promise.all([...this.processes.values()].map((process) => process.stop()));
    if (!this.isStopping) this.processes.clear();
    this.observer.forget();
  }

  issueCertificates(): Promise<void> {
    return issueCertificates(this.paths, this.notices, this.config, this.state, true);
  }

  /** The code is loaded on demand, because other clusters do not need it. */
  private async startRole(): Promise<void> {
    const { config, state } = this;
    const isUsed = hasStandby(config) || config.standby.promote !== 'none' || state.standby;
    if (this.role !== undefined || !isUsed) return;
    this.role = new (await import('./standby.ts')).LocalRole(this);
    this.roleEnded = this.role.run(this.stopping.signal);
    await Promise.race([this.role.started.promise, this.roleEnded]);
  }

  isRunning(name: string): boolean {
    return this.processes.get(name)?.pid !== undefined;
  }

  async startMember(member: MemberState): Promise<void> {
    if (this.isStopping) return;
    await this.issueCertificates();
    if (!this.isStopping && this.runsMembers) this.launch(member);
  }

  expectEnd(name: string, expected: boolean): void {
    const process = this.processes.get(name);
    // Every exit is expected during shutdown.
    if (process === undefined || this.isStopping) return;
    process.isExitExpected = expected;
    if (!expected && process.pid === undefined && !process.isWaiting) process.start();
  }

  async stopMember(name: string): Promise<void> {
    await this.processes.get(name)?.stop();
    this.processes.delete(name);
  }

  /**
   * A leaving member may be needed to commit its own removal, but without its data it could vote
   * twice.
   */
  private mayStart(member: MemberState): boolean {
    return member.phase !== 'leaving' || fs.existsSync(this.paths.dataDir(member.name));
  }

  private launch(member: MemberState): void {
    const { paths, notices } = this;
    const known = this.processes.get(member.name);
    const process =
      known ??
      new MemberProcess({
        name: member.name,
        flags: () => {
          this.settings.noteStart(member.name);
          return memberFlags(paths, this.settings.wanted, this.state, member);
        },
        logFile: paths.logFile(member.name),
        notices,
        onChange: () => this.noteProcesses(),
        onFailure: (text) => {
          if (!this.settings.fallBack(member.name)) return;
          this.watch.rejection = `cluster.yaml: with the new settings, ${text}\nThe members keep their previous extraFlags, audit, storage and autoCompaction settings.`;
          notices.error(this.watch.rejection);
        },
      });
    this.processes.set(member.name, process);
    if (process.pid === undefined) process.start();
  }

  /** Never throws, because a full disk must not stop running members. */
  private noteProcesses(): void {
    const pids: Record<string, number> = {};
    for (const [name, { pid }] of this.processes) if (pid !== undefined) pids[name] = pid;
    if (this.archiver.pid !== undefined) pids[ARCHIVER] = this.archiver.pid;
    const startedAt = this.startedAt.toISOString();
    const run = {
      supervisorPid: process.pid,
      detached: this.detached,
      startedAt,
      pids,
      configuration: this.configStatus(),
      configDigest: digestOf(this.watch.settled),
    };
    if (!this.hasDirectory || JSON.stringify(run) === this.noted) return;
    try {
      writeRun(this.paths, run);
      this.noted = JSON.stringify(run);
    } catch (error) {
      if (this.noted !== undefined)
        this.notices.warn(
          `failed to write .binnacle/run.json; retrying: ${messageOf(error)}. ` +
            `Until it succeeds, \`${commandLineFor('up --status')}\` may show running members as stopped.`,
        );
      this.noted = undefined;
    }
  }

  private configStatus(): ConfigStatus {
    const { rejection, notes } = this.watch;
    const details = [
      rejection,
      this.isScaling ? `scaling to ${this.desired} members\n${this.lastScaleProblem}` : '',
      ...this.state.members
        .filter(({ name }) => this.runsMembers && !this.settings.isConfirmed(name))
        .map(({ name }) => `waiting for ${name} to respond with the current settings`),
      this.certificateWork ?? '',
      this.clients.pending(this.config),
      this.archiver.problem,
      this.role?.problem ?? '',
    ].flatMap((text) => text.split('\n').filter(Boolean));
    const state = details.length > 0 ? 'applying' : 'applied';
    return { state: rejection === '' ? state : 'rejected', details, notes };
  }

  private get isScaling(): boolean {
    const { members } = this.state;
    return members.length !== this.desired || members.some(({ phase }) => phase !== 'member');
  }

  private applyConfig(config: ClusterConfig): void {
    const before = this.config;
    this.config = this.settings.wanted = config;
    this.nextScaleMs = this.nextCertificatesMs = 0;
    writeAuditPolicy(this.paths, this.config);
    this.role?.reconfigure();
    if (config.members !== before.members)
      this.notices.info(`cluster.yaml: members ${before.members} → ${config.members}`);
    else this.notices.info('cluster.yaml changed');
  }

  /** Renews and rotates certificates. Members reload them automatically. */
  private async renew(): Promise<void> {
    try {
      this.certificateWork = await rotateOnce(this);
      if (this.certificateWork !== undefined) this.clients.refresh();
      else this.nextCertificatesMs = Date.now() + CERTIFICATE_INTERVAL_MS;
    } catch (error) {
      if (messageOf(error) !== this.certificateWork) this.notices.error(messageOf(error));
      this.certificateWork = messageOf(error);
      this.nextCertificatesMs = Date.now() + RETRY_INTERVAL_MS;
    }
  }

  /** Takes one step toward cluster.yaml: the member count first, then settings. */
  private async maintain(): Promise<void> {
    try {
      const stepped = (await scaleOnce(this)) || (await this.restartOne());
      this.lastScaleProblem = '';
      this.nextScaleMs = Date.now() + (stepped ? BUSY_SCALE_INTERVAL_MS : IDLE_SCALE_INTERVAL_MS);
    } catch (error) {
      this.nextScaleMs = Date.now() + RETRY_INTERVAL_MS;
      this.explain(messageOf(error));
    }
  }

  /** Reports once why a change is delayed. */
  private explain(problem: string): void {
    // It is normal for a learner to be catching up.
    const isExpected = problem.includes('in sync with leader') || !this.isScaling;
    if (isExpected || problem === this.lastScaleProblem || this.isStopping) return;
    this.lastScaleProblem = problem;
    this.notices.warn(`membership change failed; retrying: ${problem}`);
  }

  /** Restarts one member that has outdated settings, the leader last. */
  private async restartOne(): Promise<boolean> {
    const views = await this.poll(false);
    const due = views.filter((view) => this.settings.isOutdated(view.name));
    // Wait until the previously restarted member is back.
    if (views.some((view) => view.status === undefined || view.status.leader === 0n))
      return due.length > 0;
    const next = due.find((view) => view.role !== 'leader') ?? due[0];
    const process = next === undefined ? undefined : this.processes.get(next.name);
    if (next === undefined || process === undefined) return false;
    this.notices.info(`restarting ${next.name} with the new settings`);
    await process.stop();
    if (!this.isStopping && this.runsMembers) process.start();
    return true;
  }

  async pause(milliseconds: number): Promise<void> {
    await sleep(milliseconds, undefined, { signal: this.stopping.signal }).catch(() => undefined);
  }
}
