// Keeps the members running and reconciles the cluster with cluster.yaml.
import * as fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitAtMost, type NamedInstallation } from '../../foundation/base/index.ts';
import { realClock } from '../../foundation/platform/index.ts';
import { hasStandby, type ClusterConfig } from '../../operations/cluster-config/index.ts';
import { Archiver } from './archiver.ts';
import { writeAuditPolicy } from './audit-policy.ts';
import { awaitMembers } from './await-members.ts';
import { LocalClients } from './clients.ts';
import { ConfigWatch } from './config-watch.ts';
import { roleFlags } from './installation.ts';
import { Maintenance } from './maintenance.ts';
import { memberFlags } from './member-flags.ts';
import { MemberProcess } from './member-process.ts';
import { MemberSettings } from './member-settings.ts';
import type { Notices } from './notices.ts';
import { Observer, type MemberView } from './observer.ts';
import type { Paths } from './paths.ts';
import { issueCertificates, type Prepared } from './prepare.ts';
import { ProgressRecorder } from './progress-file.ts';
import { Renewal } from './renewal.ts';
import { digestOf } from './rotation-file.ts';
import { ARCHIVER, RunFileWriter, removeRun, type ConfigStatus } from './run-file.ts';
import type { ScalingHost } from './scaling.ts';
import type { LocalRole } from './standby.ts';
import { isStandby, type ClusterState, type MemberState } from './state.ts';
import { refreshTrust } from './trust-bundle.ts';

const CONFIG_INTERVAL_MS = 300;
/** A member that hangs must not delay the stop. */
const LAST_RECORD_MS = 1_000;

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
  readonly installationId: string;
  readonly startedAt = new Date();
  config: ClusterConfig;
  /** False once .binnacle was deleted. A new one may belong to another supervisor. */
  hasDirectory = true;
  /** False while the members' processes must not run, as on a standby. */
  runsMembers = false;
  replacedBy: NamedInstallation | undefined;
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
  private readonly runFile: RunFileWriter;
  private readonly progress: ProgressRecorder;
  private readonly renewal = new Renewal(this);
  private readonly maintenance = new Maintenance(this, () => this.restartOne());

  constructor(options: SupervisorOptions) {
    const { paths, prepared, notices, detached } = options;
    this.paths = paths;
    this.notices = notices;
    this.detached = detached;
    this.config = prepared.config;
    this.state = prepared.state;
    this.installationId = prepared.installationId;
    this.lock = prepared.lock;
    this.observer = new Observer(paths);
    this.progress = new ProgressRecorder(paths);
    this.runFile = new RunFileWriter(paths, notices);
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
        this.renewal.checkSoon();
        this.clients.refresh();
      }
      // Not awaited, so that a cluster without quorum can still be repaired.
      void this.clients.poll(this.config, this.state, !this.runsMembers);
      if (await this.renewal.poll()) this.clients.refresh();
      if (!this.isStopping) this.noteProcesses();
      if (this.runsMembers) await this.maintenance.poll();
      await this.pause(CONFIG_INTERVAL_MS);
    }
  }

  async poll(withRates: boolean): Promise<MemberView[]> {
    const views = await this.settings.observe(() =>
      this.observer.poll(
        this.state,
        (name) => this.processes.get(name) ?? { isStandby: isStandby(this.state) },
        withRates,
      ),
    );
    this.progress.record(this.state, views);
    return views;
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
    const recorded = this.poll(false).then((views) => this.progress.flush(this.state, views));
    await waitAtMost(realClock, LAST_RECORD_MS, recorded);
    await Promise.all([this.roleEnded, this.stopMembers()]);
    if (this.hasDirectory) removeRun(this.paths);
    await this.lock.release();
  }

  startMembers(): void {
    if (this.runsMembers || this.isStopping) return;
    this.clients.closeUntilFirstPass(this.config, this.state);
    this.runsMembers = true;
    this.maintenance.checkSoon();
    for (const member of this.state.members) if (this.mayStart(member)) this.launch(member);
  }

  async stopMembers(): Promise<void> {
    this.runsMembers = false;
    this.replacedBy = undefined;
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
          return [
            ...memberFlags(paths, this.settings.wanted, this.state, member),
            ...roleFlags(this),
          ];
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

  private noteProcesses(): void {
    if (!this.hasDirectory) return;
    const pids: Record<string, number> = {};
    for (const [name, { pid }] of this.processes) if (pid !== undefined) pids[name] = pid;
    if (this.archiver.pid !== undefined) pids[ARCHIVER] = this.archiver.pid;
    this.runFile.write({
      supervisorPid: process.pid,
      detached: this.detached,
      startedAt: this.startedAt.toISOString(),
      pids,
      configuration: this.configStatus(),
      configDigest: digestOf(this.watch.settled),
    });
  }

  private configStatus(): ConfigStatus {
    const { rejection, notes } = this.watch;
    const details = [
      rejection,
      this.maintenance.pending,
      ...this.state.members
        .filter(({ name }) => this.runsMembers && !this.settings.isConfirmed(name))
        .map(({ name }) => `waiting for ${name} to respond with the current settings`),
      this.renewal.pending,
      this.clients.pending(this.config),
      this.archiver.problem,
      this.role?.problem ?? '',
    ].flatMap((text) => text.split('\n').filter(Boolean));
    const state = details.length > 0 ? 'applying' : 'applied';
    return { state: rejection === '' ? state : 'rejected', details, notes };
  }

  private applyConfig(config: ClusterConfig): void {
    const before = this.config;
    this.config = this.settings.wanted = config;
    this.maintenance.checkSoon();
    this.renewal.checkSoon();
    writeAuditPolicy(this.paths, this.config);
    this.role?.reconfigure();
    if (config.members !== before.members)
      this.notices.info(`cluster.yaml: members ${before.members} → ${config.members}`);
    else this.notices.info('cluster.yaml changed');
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
