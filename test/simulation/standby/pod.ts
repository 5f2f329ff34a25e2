// A member's process with the real standby code around it, as pod/pod-member.ts runs it. Unlike a
// pod, a member that a promotion leaves out does not join.
import { pause } from '../../../node/src/foundation/base/index.ts';
import type { StandbyProgress } from '../../../node/src/foundation/wire/standby-progress.ts';
import { Promotions } from '../../../node/src/operations/backup/archive/promotions.ts';
import { PrimaryWatch } from '../../../node/src/operations/standby/primary-watch.ts';
import { primaryOf } from '../../../node/src/operations/standby/primary.ts';
import type { Site } from '../../../node/src/operations/standby/site.ts';
import { StandbyMember } from '../../../node/src/operations/standby/standby-member.ts';
import { gatedDisk } from '../cluster/gated-disk.ts';
import { DATA_DIR, type Host } from '../cluster/host.ts';
import { ProcessClock } from '../world/clock.ts';
import type { SimRandom } from '../world/random.ts';
import type { SimSite } from './site.ts';

export class Pod {
  readonly host: Host;
  /** The generation of the data in its data directory. */
  generation = 0;
  private readonly site: SimSite;
  private readonly random: SimRandom;
  private clock: ProcessClock | undefined;
  private standby: StandbyMember | undefined;

  constructor(site: SimSite, host: Host, random: SimRandom) {
    this.site = site;
    this.host = host;
    this.random = random;
  }

  /** Undefined unless it follows. */
  get progress(): StandbyProgress | undefined {
    return this.standby?.progress;
  }

  start(): void {
    if (this.clock !== undefined) return;
    const { scheduler, violated } = this.site.around;
    const fail = (error: unknown): void => violated((error as Error).stack ?? String(error));
    const clock = new ProcessClock(this.host.clock, scheduler, fail);
    this.clock = clock;
    this.run(clock).catch(fail);
  }

  kill(how: 'process' | 'power'): void {
    this.clock?.end();
    this.clock = this.standby = undefined;
    this.host.kill(how);
  }

  private async run(clock: ProcessClock): Promise<void> {
    const { host, site } = this;
    const { signal } = new AbortController();
    for (;;) {
      const place = this.siteOf(clock);
      this.standby = new StandbyMember(place);
      await this.standby.run(signal);
      this.standby = undefined;
      const { generation } = this;
      if (site.state.role === 'standby' || generation !== site.generation) {
        await pause(clock, 500);
        continue;
      }
      const cleared = Promise.withResolvers<void>();
      host.beforeServing = () => cleared.promise;
      host.changedFlags = { installation: `${site.installationId}.${site.state.epoch}` };
      host.start();
      const process = host.process!;
      while (process.member === undefined) await pause(clock, 50);
      const primary = primaryOf(process.member, {
        isArchived: () => Promise.resolve(!process.archiving?.status()?.lagMs),
        isServing: () => Promise.resolve(site.cluster.processes().some((one) => one.isServing)),
      });
      const update: Site['update'] = (change) =>
        place.update((state) => (generation === site.generation ? change(state) : undefined));
      const watch = new PrimaryWatch({ ...place, update }, primary);
      const demoted = new AbortController();
      void watch
        .untilCleared(demoted.signal, () => {})
        .then(() => demoted.signal.aborted || cleared.resolve());
      await watch.run(signal);
      demoted.abort();
      void process.stop();
      while (host.process !== undefined) await pause(clock, 50);
    }
  }

  private siteOf(clock: ProcessClock): Site {
    const { host, site, random } = this;
    const { from, around } = site;
    return {
      world: { clock, random, disk: gatedDisk(host.disk.mount().disk, clock) },
      logger: site.loggerOf(host.name),
      dataDir: DATA_DIR,
      // Every copy is near it, so that faults also interrupt defragmentations.
      quotaBytes: () => 1,
      cluster: site.clusterName,
      installationId: () => site.installationId,
      ownPromotions: () => new Promotions().list(site.bucket.connect(clock)),
      name: host.name,
      source: from && {
        destination: from.bucketFor(site, clock),
        key: () => Promise.resolve(around.key),
        owner: { name: from.clusterName },
        timeline: undefined,
      },
      settings: () => site.request(clock, () => site.settings),
      read: () => site.request(clock, () => structuredClone(site.state)),
      update: (change) =>
        site.request(clock, () => {
          const changed = change(structuredClone(site.state));
          if (changed === undefined) return undefined;
          const { promotion } = changed;
          const isNew = promotion !== undefined && promotion.id !== site.state.promotion?.id;
          const generation = site.generation + 1;
          site.record(isNew ? { ...changed, promotion: { ...promotion, generation } } : changed);
          return changed;
        }),
      beforeInstall: ({ generation = 0 }) => Promise.resolve(void (this.generation = generation)),
      announce(reason, message) {
        if (reason === 'PromotionRefused') site.refusal = message;
        around.log(`${site.name}/${host.name}: ${message}`);
      },
    };
  }
}
