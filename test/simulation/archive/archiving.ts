// Continuous archiving in a run: archivers that crash and whose clocks jump, a bucket that fails,
// and the checks on the result.
import type { Checks } from '../checks/checks.ts';
import type { SimClientParts } from '../clients/index.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { ArchivePlan } from '../scenario.ts';
import { MachineClock, ProcessClock } from '../world/clock.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';
import { ArchiveCheck } from './archive-check.ts';
import { ArchiverHost } from './archiver-host.ts';
import { SimBucket } from './bucket.ts';

const HOUR_MS = 3_600_000;
const CATCH_UP_MS = 55_000;
const WATCH_MS = 50;

export interface ArchivingOptions extends Omit<SimClientParts, 'name'> {
  readonly plan: ArchivePlan;
  readonly cluster: SimCluster;
  readonly scheduler: Scheduler;
  readonly random: SimRandom;
  readonly trace: Trace;
  readonly checks: Checks;
}

export class SimArchiving {
  readonly bucket: SimBucket;
  readonly hosts: readonly ArchiverHost[];
  readonly check: ArchiveCheck;
  readonly notes: string[] = [];
  private readonly options: ArchivingOptions;
  private isCalm = false;

  constructor(options: ArchivingOptions) {
    const { plan, scheduler, checks, trace } = options;
    const random = options.random.fork('archive');
    this.options = { ...options, random };
    const machine = new MachineClock(scheduler, 0, 0);
    const onFault = (text: string): void => this.fault(text);
    this.bucket = new SimBucket(scheduler, random.fork('bucket'), () => machine.wallMs(), onFault);
    const clock = new ProcessClock(machine, scheduler, (error) => {
      throw error;
    });
    this.check = new ArchiveCheck({
      store: this.bucket.store,
      world: { clock, random: random.fork('restore') },
      model: () => checks.model,
      report: (check, text) => checks.report(check, text),
    });
    this.hosts = Array.from({ length: plan.archivers }, (_, i) => {
      const name = `archiver-${i}`;
      return new ArchiverHost({
        ...options,
        name,
        random: random.fork(name),
        bucket: this.bucket,
        settings: { baseIntervalMs: 24 * HOUR_MS, holdMs: HOUR_MS, windowMs: 0, ...plan },
        note: (line) => {
          this.notes.push(line);
          trace.add(scheduler.nowMs, name, 'log', line);
        },
        onReport: (request) => void this.check.reported(request),
      });
    });
    this.observeClients();
  }

  start(): void {
    const { plan } = this.options;
    for (const host of this.hosts) host.start();
    this.bucket.faultOneIn = plan.faultOneIn;
    this.watchMembers();
    if (plan.faultOneIn === 0) return;
    this.planFault();
    this.missRestores();
  }

  endFaults(): void {
    this.isCalm = true;
    this.bucket.faultOneIn = 0;
    this.bucket.isDown = false;
    for (const host of this.hosts) host.start();
  }

  /** Waits for the archive to catch up, and then restores from it. */
  async finish(): Promise<void> {
    const { scheduler, checks } = this.options;
    const deadlineMs = scheduler.nowMs + CATCH_UP_MS;
    while (!(await this.check.isCurrent())) {
      if (scheduler.nowMs > deadlineMs) {
        checks.report('archiveLiveness', 'acknowledged writes were never archived');
        break;
      }
      await scheduler.pause(500);
    }
    for (const host of this.hosts) host.kill();
    await scheduler.pause(100);
    await this.check.finish();
  }

  private observeClients(): void {
    const { checks } = this.options;
    const called = checks.called.bind(checks);
    const returned = checks.returned.bind(checks);
    checks.called = (record) => {
      this.check.called(record);
      called(record);
    };
    checks.returned = (record) => {
      this.check.returned(record);
      returned(record);
    };
  }

  private watchMembers(): void {
    const { cluster, scheduler } = this.options;
    for (const { member } of cluster.processes()) if (member) this.check.watch(member);
    scheduler.after(WATCH_MS, () => this.watchMembers());
  }

  /** Archivers are often down until a restored cluster has passed the archived index. */
  private missRestores(): void {
    const { checks, scheduler, random } = this.options;
    const restored = checks.restored.bind(checks);
    checks.restored = (...args) => {
      restored(...args);
      if (random.onceIn(3)) return;
      for (const host of this.hosts) host.kill();
      scheduler.after(random.between(3_000, 12_000), () => {
        if (!this.isCalm) for (const host of this.hosts) host.start();
      });
    };
  }

  private planFault(): void {
    const { scheduler, random } = this.options;
    scheduler.after(random.between(500, 6_000), () => {
      if (this.isCalm) return;
      const host = random.pick(this.hosts);
      const durationMs = random.pick([200, 2_000, 6_000]);
      const kind = random.pick(['kill', 'outage', 'clockJump'] as const);
      this.fault(`archive ${kind} for ${durationMs} ms`);
      if (kind === 'kill') host.kill();
      if (kind === 'outage') this.bucket.isDown = true;
      if (kind === 'clockJump') host.clock.jump(random.pick([-HOUR_MS, 365 * 24 * HOUR_MS]));
      scheduler.after(durationMs, () => {
        if (kind === 'kill' && !this.isCalm) host.start();
        if (kind === 'outage') this.bucket.isDown = false;
      });
      this.planFault();
    });
  }

  private fault(text: string): void {
    this.options.trace.add(this.options.scheduler.nowMs, 'faults', 'fault', text);
  }
}
