// One run: a primary, two standbys, clients, and faults that are drawn from a seed.
import { standbySummary } from '../../../node/src/foundation/wire/standby-progress.ts';
import { sealingKey } from '../../../node/src/operations/backup/encryption.ts';
import { SimRandom } from '../world/random.ts';
import { Scheduler } from '../world/scheduler.ts';
import { Ledger } from './ledger.ts';
import type { Pod } from './pod.ts';
import { SimSite, type Surroundings } from './site.ts';

/** How long a step may take under faults, and then without them. */
const STORMY_MS = 25_000;
const CALM_MS = 150_000;

export class Schedule {
  readonly violations: string[] = [];
  readonly scheduler = new Scheduler((error) => this.violations.push(String(error)));
  readonly random: SimRandom;
  readonly around: Surroundings;
  readonly east: SimSite;
  readonly west: SimSite;
  /** Follows east too, and has `promote: planned` from the start. */
  readonly north: SimSite;
  readonly ledger: Ledger;
  /** No fault restarts anything at these sites. */
  readonly lost = new Set<SimSite>();
  /** The revision at which the primary was last restored. */
  lastRevision = 0;
  private readonly lines: string[] = [];
  private isCalm = false;

  constructor(seed: number, fixed: Partial<Surroundings> = {}) {
    const random = new SimRandom(seed);
    const { scheduler } = this;
    this.random = random.fork('operator');
    const around: Surroundings = {
      scheduler,
      random,
      key: random.onceIn(2) ? sealingKey(Buffer.from(random.bytes(32))) : undefined,
      isImmutable: random.onceIn(3),
      listingDelayMs: random.pick([0, 6_000]),
      mayWriteToSource: random.onceIn(2),
      hasEqualNames: random.onceIn(3),
      log: (line) => this.log(line),
      violated: (text) => void this.violations.push(`${Math.round(scheduler.nowMs)} ms: ${text}`),
      ...fixed,
    };
    this.east = new SimSite('east', around);
    this.west = new SimSite('west', around, this.east);
    this.north = new SimSite('north', around, this.east);
    this.north.promote = 'planned';
    this.east.from = this.west;
    this.around = around;
    this.ledger = new Ledger(around, this.sites);
  }

  get sites(): SimSite[] {
    return [this.east, this.west, this.north];
  }

  /** The last events, for the message of a failure. */
  get story(): string {
    const pods = this.sites.flatMap(({ name, pods }) =>
      pods.map(
        ({ host, progress }) =>
          `${name}/${host.name}: ${progress ? standbySummary(progress) : `serving: ${host.process?.isServing}`}`,
      ),
    );
    return [...this.lines.slice(-40), ...pods].join('\n');
  }

  log(line: string): void {
    this.lines.push(`${Math.round(this.scheduler.nowMs)} ${line}`);
  }

  /** Resolves when every member of the standby west has a copy. */
  async start(hasFaults = true): Promise<void> {
    for (const site of this.sites) site.start();
    this.ledger.start();
    await this.wait(3_000);
    if (hasFaults) this.planFault(this.random.fork('faults'));
    await this.until('west follows', () =>
      this.west.pods.every(({ progress }) => progress?.source),
    );
  }

  wait(spanMs: number): Promise<void> {
    return this.scheduler.run(this.scheduler.nowMs + spanMs);
  }

  /** Faults pause if the condition does not come about in spite of them. */
  async until(what: string, isMet: () => boolean): Promise<void> {
    const startedMs = this.scheduler.nowMs;
    while (!isMet() && this.violations.length === 0) {
      const waitedMs = this.scheduler.nowMs - startedMs;
      if (waitedMs > STORMY_MS + CALM_MS) this.violations.push(`timed out until ${what}`);
      if (waitedMs > STORMY_MS) this.calm(true);
      await this.wait(100);
    }
    if (this.violations.length > 0)
      throw new Error(`${this.violations.join('\n')}\n\n${this.story}`);
    this.log(`reached: ${what}`);
    this.calm(false);
  }

  /** Resolves when a cluster at the site has acknowledged a write that began after this call. */
  untilServing(site: SimSite): Promise<void> {
    const sinceMs = this.scheduler.nowMs;
    const isOfSite = (clusterId: string) =>
      site.cluster.processes().some((process) => process.clusterId.toString(16) === clusterId);
    return this.until(`${site.name} serves`, () =>
      this.ledger.writes
        .slice(-10)
        .some((one) => one.startedMs > sinceMs && isOfSite(one.clusterId)),
    );
  }

  /** Stops the clients, and returns a member of the site that has applied everything. */
  async settle(site: SimSite) {
    this.ledger.isStopped = true;
    await this.wait(3_000);
    const leader = () => site.cluster.leader()?.process?.member;
    await this.until(`${site.name} has a leader`, () => {
      const { log } = leader()?.replica ?? {};
      return log !== undefined && log.applied === log.lastIndex;
    });
    return leader()!;
  }

  private calm(isCalm: boolean): void {
    this.isCalm = isCalm;
    if (!isCalm) return;
    for (const site of this.sites) site.bucket.faultOneIn = site.recordFaultOneIn = 0;
  }

  private planFault(random: SimRandom): void {
    this.scheduler.after(random.between(100, 2_500), () => {
      const site = random.pick([this.east, this.west, this.west]);
      if (!this.isCalm && !this.lost.has(site)) this.inject(site, random);
      this.planFault(random);
    });
  }

  private inject(site: SimSite, random: SimRandom): void {
    const pod = random.pick(site.pods);
    const kind = random.pick([
      'kill',
      'crashAt',
      'crashAt',
      'archiver',
      'outage',
      'flaky',
      'cut',
    ] as const);
    const forMs = random.pick([200, 2_000, 6_000]);
    const how = random.pick(['process', 'power'] as const);
    const later = (undo: () => void) =>
      this.scheduler.after(forMs, () => this.lost.has(site) || undo());
    const crash = (): void => {
      pod.kill(how);
      later(() => pod.start());
    };
    this.log(`fault: ${kind} ${site.name}/${pod.host.name} (${how}) for ${forMs} ms`);
    if (kind === 'kill') crash();
    // A promotion takes about this many operations.
    if (kind === 'crashAt') pod.host.disk.crashAt(random.between(1, 40), crash);
    if (kind === 'archiver') site.archiver.kill();
    if (kind === 'outage') site.bucket.isDown = true;
    if (kind === 'flaky') site.bucket.faultOneIn = site.recordFaultOneIn = random.pick([0, 5, 20]);
    if (kind === 'cut') cut(site, pod);
    later(() => {
      if (kind === 'archiver') site.archiver.start();
      if (kind === 'cut') site.cluster.network.mendAll();
    });
    if (kind === 'outage') this.scheduler.after(forMs, () => (site.bucket.isDown = false));
  }
}

function cut({ cluster }: SimSite, { host }: Pod): void {
  for (const { name } of cluster.hosts.filter((other) => other !== host)) {
    cluster.network.cut(host.name, name);
    cluster.network.cut(name, host.name);
  }
}
