// The archiver and real members in simulated time, one situation at a time.
import { expect, test } from 'vitest';
import { loadArchive } from '../../../node/src/operations/backup/archive/catalog.ts';
import { latestTimeline } from '../../../node/src/operations/backup/archive/history.ts';
import { acceptNewCluster } from '../../../node/src/operations/backup/identify.ts';
import { coverageOf, prune } from '../../../node/src/operations/backup/index.ts';
import { explicitly } from '../../../node/src/operations/backup/testing/manifests.ts';
import { present, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Checks } from '../checks/checks.ts';
import { SimCluster } from '../cluster/sim-cluster.ts';
import { scenarioOf } from '../faults/profiles.ts';
import { runScenario } from '../run.ts';
import type { ArchivePlan } from '../scenario.ts';
import { Network } from '../world/network.ts';
import { SimRandom } from '../world/random.ts';
import { Scheduler } from '../world/scheduler.ts';
import { Trace } from '../world/trace.ts';
import { SimArchiving } from './archiving.ts';

const MINUTE_MS = 60_000;
const TIMEOUT_MS = 120_000;
/** Little stays in memory or on disk, and idle members have little to do. */
const FLAGS = {
  'snapshot-count': '20',
  'snapshot-catchup-entries': '5',
  'max-wals': '1',
  'heartbeat-interval': '500',
  'election-timeout': '2500',
};
const PLAN = { archivers: 1, intervalMs: 1_000, baseEntries: 1e6, mergeCount: 300, faultOneIn: 0 };

/** One member and its archivers. */
class Story {
  readonly scheduler = new Scheduler((error) => {
    throw error;
  });
  readonly checks = new Checks({ nowMs: () => this.scheduler.nowMs });
  readonly cluster: SimCluster;
  readonly archiving: SimArchiving;

  constructor(plan: Partial<ArchivePlan> = {}) {
    const { scheduler, checks } = this;
    const scenario = { ...scenarioOf(1, 'calm'), members: 1, flags: [FLAGS], clockDriftPpm: 0 };
    const random = new SimRandom(1);
    const network = new Network(scheduler, random.fork('network'), () => scenario.network);
    const common = { scheduler, network, random, trace: new Trace() };
    this.cluster = new SimCluster({ ...common, scenario, observer: checks, onEnd() {} });
    this.archiving = new SimArchiving({
      ...common,
      plan: { ...PLAN, ...plan },
      cluster: this.cluster,
      checks,
      unexpected: (_host, _path, error) => checks.report('unexpected', String(error)),
    });
  }

  static async archived(plan: Partial<ArchivePlan> = {}): Promise<Story> {
    const story = new Story(plan);
    await story.boot();
    story.archiving.start();
    await story.put(3);
    await story.wait(10_000);
    return story;
  }

  get host() {
    return this.cluster.host('m0');
  }

  get process() {
    return present(this.host.process, 'the member runs');
  }

  get member() {
    return present(this.process.member, 'the member runs');
  }

  get status() {
    return this.process.archiving?.status();
  }

  async boot(): Promise<void> {
    this.host.start();
    await this.wait(10_000);
  }

  wait(spanMs: number): Promise<void> {
    return this.scheduler.run(this.scheduler.nowMs + spanMs);
  }

  async put(count: number, { bytes = 10, pauseMs = 20 } = {}): Promise<void> {
    for (let i = 0; i < count; i++) {
      const put = PutRequest.create({ key: utf8FromText('key'), value: new Uint8Array(bytes) });
      void this.member.propose({ put });
      await this.wait(pauseMs);
    }
  }

  async timelines() {
    return (await loadArchive(this.archiving.bucket.store)).timelines;
  }

  /** Everything can be restored, and equals what the cluster held. */
  async expectRestorable(): Promise<void> {
    expect((await this.timelines()).at(-1)?.ranges.at(-1)?.to.revision).toBe(
      this.member.store.revision,
    );
    let isDone = false;
    void this.archiving.finish().then(() => (isDone = true));
    await this.scheduler.run(Infinity, () => isDone);
    expect(this.checks.violations).toEqual([]);
  }
}

const story = (title: string, run: () => Promise<void>): void => test(title, run, TIMEOUT_MS);

story('without an archiver, members write nothing but the writes', async () => {
  const s = new Story();
  await s.boot();
  const before = s.member.state.appliedIndex;
  await s.put(3);
  await s.wait(10_000);
  expect(s.member.state.appliedIndex).toBe(before + 3);
  expect(s.status).toBeUndefined();
});

story(
  'an idle cluster costs less than a request a minute, and still proves that it was idle',
  async () => {
    const s = await Story.archived();
    const { requests } = s.archiving.bucket;
    await s.wait(11 * MINUTE_MS);
    expect(s.archiving.bucket.requests - requests).toBeLessThan(11);
    expect(s.member.store.revision).toBe(4);
    expect(s.status?.lagMs).toBe(0);
    expect(s.member.world.clock.wallMs() - (s.status?.archivedMs ?? 0)).toBeLessThan(2 * MINUTE_MS);
  },
);

story('the archive is not up to date in the millisecond of a write', async () => {
  const s = await Story.archived();
  await s.wait(10_000);
  expect(s.status?.lagMs).toBe(0);
  const { revision } = s.member.store;
  await s.put(1, { pauseMs: 0 });
  await s.scheduler.run(Infinity, () => s.member.store.revision > revision);
  expect(s.status?.lagMs).toBeGreaterThan(0);
});

story('a busy cluster costs one upload per interval, and small segments are merged', async () => {
  const s = await Story.archived({ mergeCount: 10 });
  const { requests } = s.archiving.bucket;
  await s.put(20, { pauseMs: 250 });
  expect(s.archiving.bucket.requests - requests).toBeLessThanOrEqual(6);
  await s.put(25, { pauseMs: 1_000 });
  await s.wait(2 * MINUTE_MS);
  const [timeline] = await s.timelines();
  expect(timeline?.segments.filter(({ isMerged }) => isMerged)).toHaveLength(3);
  expect(timeline?.redundant).toEqual([]);
  await s.expectRestorable();
});

story('members keep the log through an outage and a restart, and report the lag', async () => {
  const s = await Story.archived();
  s.archiving.bucket.isDown = true;
  await s.put(100, { bytes: 4_000 });
  // A single member remembers the archive only through a timestamp entry after its last snapshot.
  await s.put(2, { pauseMs: 200 });
  s.host.kill('power');
  await s.boot();
  await s.wait(MINUTE_MS);
  expect(s.status?.lagMs).toBeGreaterThan(MINUTE_MS);
  expect(s.status?.error).toContain('unreachable');
  expect(s.status?.retainedBytes).toBeGreaterThan(0);
  s.archiving.bucket.isDown = false;
  await s.wait(MINUTE_MS);
  expect(s.status).toMatchObject({ lagMs: 0, error: '', retainedBytes: 0 });
  expect(await s.timelines()).toHaveLength(1);
  await s.expectRestorable();
});

story('after the hold time the log is released, and a new base backup closes the gap', async () => {
  const s = await Story.archived({ holdMs: MINUTE_MS });
  s.archiving.hosts[0]?.kill();
  await s.wait(2 * MINUTE_MS);
  const before = s.member.state.appliedIndex;
  await s.put(100, { bytes: 4_000 });
  await s.wait(MINUTE_MS);
  expect(s.member.state.appliedIndex).toBe(before + 100);
  expect(s.status?.isExpired).toBe(true);
  expect(s.status?.lagMs).toBeGreaterThan(MINUTE_MS);
  s.archiving.hosts[0]?.start();
  await s.wait(10_000);
  expect((await s.timelines()).map(({ reason }) => reason)).toEqual(['first', 'gap']);
  await s.expectRestorable();
});

story(
  'a stop that outlasts the hold time leaves no gap, even if writes precede the archiver',
  async () => {
    const s = await Story.archived({ holdMs: MINUTE_MS });
    s.archiving.hosts[0]?.kill();
    await s.put(1);
    s.host.kill('process');
    await s.wait(10 * MINUTE_MS);
    await s.boot();
    await s.put(3, { pauseMs: 5_000 });
    s.archiving.hosts[0]?.start();
    await s.wait(10_000);
    expect(coverageOf(await s.timelines())).toMatchObject([{ state: 'recoverable' }]);
    await s.expectRestorable();
  },
);

story('a clock that went back hides neither the lag nor a stopped archiver', async () => {
  const s = await Story.archived({ holdMs: 20 * MINUTE_MS });
  s.archiving.hosts[0]?.kill();
  s.host.clock.jump(-600 * MINUTE_MS);
  await s.put(1);
  const before = s.member.state.appliedIndex;
  await s.wait(8 * MINUTE_MS);
  expect(s.status?.lagMs).toBeGreaterThan(7 * MINUTE_MS);
  expect(s.host.clock.wallMs() - s.status!.reportedMs).toBeGreaterThan(7 * MINUTE_MS);
  expect(s.member.state.appliedIndex - before).toBeLessThan(5);
});

story('a clock that jumps beyond the hold time extends it only once', async () => {
  const s = await Story.archived({ holdMs: MINUTE_MS });
  s.archiving.hosts[0]?.kill();
  for (const isExpired of [false, true]) {
    s.host.clock.jump(60 * MINUTE_MS);
    await s.wait(5_000);
    expect(s.status?.isExpired).toBe(isExpired);
  }
});

story('a forced new cluster that reuses archived indexes gets a new timeline', async () => {
  const s = await Story.archived();
  const image = s.host.disk.image();
  await s.put(5);
  await s.wait(5_000);
  s.archiving.hosts[0]?.kill();
  s.host.kill('process');
  s.host.disk.restore(image);
  s.host.entry = { ...present(s.host.entry, 'it is a member'), forceNewCluster: true };
  await s.boot();
  await s.put(12);
  s.archiving.hosts[0]?.start();
  await s.wait(10_000);
  const timelines = await s.timelines();
  expect(timelines.map(({ reason }) => reason)).toEqual(['first', 'diverged']);
  expect(timelines[1]?.cluster.id).toBe(timelines[0]?.cluster.id);
  expect(latestTimeline(timelines)).toBe(timelines[1]);
});

story(
  'a cluster that is bootstrapped empty with the same id does not become the latest',
  async () => {
    const s = await Story.archived({ windowMs: MINUTE_MS });
    s.host.kill('power');
    s.host.disk.wipe();
    await s.boot();
    await s.wait(7 * MINUTE_MS);
    const timelines = await s.timelines();
    expect(timelines.map(({ reason }) => reason)).toEqual(['first', 'unrelated']);
    expect(latestTimeline(timelines)?.ranges[0]?.to.revision).toBe(4);

    await s.put(3);
    await s.wait(3 * MINUTE_MS);
    expect(await s.timelines()).toHaveLength(2);
    await acceptNewCluster(s.archiving.bucket.store, timelines[0]!.cluster);
    await s.wait(3 * MINUTE_MS);
    expect((await s.timelines()).map(({ reason }) => reason)).toEqual(['unrelated']);
  },
);

story(
  'pruning keeps the base backup before the window, whatever the archiver’s clock says',
  async () => {
    const s = await Story.archived({ baseEntries: 40, windowMs: MINUTE_MS });
    await s.put(120, { pauseMs: 1_000 });
    const { store } = s.archiving.bucket;
    s.archiving.hosts[0]?.clock.jump(365 * 24 * 60 * MINUTE_MS);
    await s.put(20, { pauseMs: 1_000 });
    await s.wait(5_000);
    await prune(store, explicitly({ count: 1, days: 0 }), { now: new Date('2030-01-01') });
    const [timeline] = await s.timelines();
    const { from, to } = present(timeline?.ranges[0], 'there is a range');
    expect(to.timeMs - from.timeMs).toBeGreaterThan(MINUTE_MS);
    expect(to.timeMs - from.timeMs).toBeLessThan(2 * MINUTE_MS);
    expect(timeline?.segments[0]?.first.index).toBeGreaterThan(timeline?.start.index ?? 0);
    await s.expectRestorable();
  },
);

story(
  'under a retention policy that outlasts the window, pruning follows the locks without an error',
  async () => {
    const s = await Story.archived({ baseEntries: 40, mergeCount: 10, windowMs: MINUTE_MS });
    const { store } = s.archiving.bucket;
    store.lockMs = 3 * MINUTE_MS;
    await s.put(150, { pauseMs: 2_000 });
    await s.wait(5_000);
    const [timeline] = await s.timelines();
    const { from, to } = present(timeline?.ranges[0], 'there is a range');
    expect(timeline?.holes).toEqual([]);
    expect(to.timeMs - from.timeMs).toBeGreaterThan(2 * MINUTE_MS);
    const logged = [...store.objects].filter(([name]) => /^log-|snapshot$/.test(name));
    expect(
      logged.filter(([, { modifiedAtMs }]) => modifiedAtMs < to.timeMs - 4 * MINUTE_MS),
    ).toEqual([]);
    expect(s.archiving.notes.filter((line) => /failed|cannot/.test(line))).toEqual([]);
    // The check deletes segments.
    store.lockMs = undefined;
    await s.expectRestorable();
  },
);

story('an emptied destination is noticed and filled again', async () => {
  const s = await Story.archived();
  s.archiving.bucket.store.objects.clear();
  await s.put(70, { pauseMs: 1_000 });
  await s.wait(5_000);
  expect((await s.timelines())[0]?.ranges[0]?.to.revision).toBe(s.member.store.revision);
});

story('two archivers that start together end up in one timeline', async () => {
  const s = await Story.archived({ archivers: 2 });
  await s.put(10, { pauseMs: 700 });
  await s.wait(5_000);
  const { revision } = s.member.store;
  const current = (await s.timelines()).filter((one) => one.ranges[0]?.to.revision === revision);
  expect(current).toHaveLength(1);
  await s.expectRestorable();
});

story('a run of the archive profile passes and is reproducible', async () => {
  const scenario = { ...scenarioOf(1, 'archive'), faultMs: 8_000 };
  const first = await runScenario(scenario);
  const second = await runScenario(scenario);
  expect(first.violations).toEqual([]);
  expect(second.traceHash).toBe(first.traceHash);
});
