// Collects and reports a member's usage statistics. Each hook costs a few dozen nanoseconds, to
// keep the total under 1% of the cost of a request.
import {
  WorkSampler,
  type CallContext,
  type LeaseId,
  type World,
} from '../../../foundation/base/index.ts';
import { headerOf, unary, type Registration } from '../../api/index.ts';
import type { Event } from '../../../foundation/wire/gen/kv.ts';
import { UsageResponse, UsageService, type PrefixUse } from '../../../foundation/wire/gen/usage.ts';
import type { ObservedMember } from '../member.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { reportClients } from './client-report.ts';
import { ClientTable, type HeldBy } from './client-table.ts';
import { PrefixActivity } from './prefix-activity.ts';
import { PrefixReports } from './prefix-report.ts';
import { RequestStages } from './request-stages.ts';
import { slowCallFields } from './slow-calls.ts';

export interface UsageObservers {
  readonly stages: RequestStages;
  /** Undefined with --usage-depth=0. */
  readonly work: WorkSampler | undefined;
}

export function usageObservers({ clock, random }: World, usageDepth: number): UsageObservers {
  return {
    stages: new RequestStages(clock),
    work: usageDepth === 0 ? undefined : new WorkSampler(clock, random),
  };
}

export class Usage {
  /** Undefined with --usage-depth=0, which disables all counting. */
  readonly clients: ClientTable | undefined;
  /** Returns the memory held for each connection. Set by the server that owns the connections. */
  held: () => HeldBy = () => [];
  private readonly stages: RequestStages;
  private readonly member: ObservedMember;
  private readonly beganMs: number;
  private readonly activity: PrefixActivity | undefined;
  private readonly reports: PrefixReports | undefined;

  /** @param observers those that the member was built with */
  constructor(member: ObservedMember, { stages, work }: UsageObservers) {
    const { config, world, store, hub } = member;
    this.member = member;
    this.beganMs = world.clock.monotonicMs();
    this.stages = stages;
    if (work === undefined) return;
    this.clients = new ClientTable(member.access, work);
    const activity = new PrefixActivity(config.usageDepth, world.random);
    this.activity = activity;
    this.reports = new PrefixReports(store, activity, config.usageDepth, world);
    store.onChanges.add((_revision, events) => countWrites(activity, events));
    hub.onLeave.add((watcher) => {
      if (watcher.events > 0) activity.ofName(watcher.options.key).events += watcher.events;
    });
  }

  slowCallFields(call: CallContext, durationMs: number): Record<string, unknown> {
    return slowCallFields(call, durationMs, this.stages, this.member.access);
  }

  /** Counts the reads of a request. Writes are counted when they are applied. */
  count(request: ClientRequest): void {
    const { activity, clients } = this;
    const { isReading, verb } = request.method;
    if (activity === undefined || clients === undefined || !(isReading || verb === 'txn')) return;
    // Assume the success branch, because comparisons usually succeed.
    for (const { action, key, branch } of request.operations)
      if (action === 'get' && branch !== 'failure') countRange(activity, clients, key);
  }

  /**
   * Counts a renewal for the prefix of the lease's first key. Its other keys almost always share
   * that prefix.
   */
  renewed(id: LeaseId): void {
    const { activity, member } = this;
    if (activity === undefined) return;
    for (const key of member.leases.lookup(id)?.keys ?? []) {
      activity.ofName(key).leaseRenewals++;
      return;
    }
  }

  /** Returns the largest prefixes. */
  async prefixes(limit: number): Promise<readonly PrefixUse[]> {
    return (await this.reports?.make(this.member.hub.watchers(), limit))?.prefixes ?? [];
  }

  /** The `binnacle.Usage` service. Requires root if authentication is enabled. */
  service(): Registration[] {
    const { member } = this;
    return [
      unary(UsageService.report, async ({ limit }, call) => {
        await member.access.requireRoot(call);
        const watchers = [...member.hub.watchers()];
        const owners = watchers.map(({ stream }) => stream.sink.client);
        return UsageResponse.create({
          header: headerOf(member),
          countedMs: Math.round(member.world.clock.monotonicMs() - this.beganMs),
          depth: member.config.usageDepth,
          ...(await this.reports?.make(watchers, limit)),
          ...(this.clients && reportClients(this.clients, this.held(), owners, limit)),
        });
      }),
    ];
  }
}

function countWrites(activity: PrefixActivity, events: readonly Event[]): void {
  for (const { kv } of events) if (kv !== undefined) activity.of(kv.key).writes++;
}

/**
 * A range is so cheap that the prefix lookup is measurable, so under load only one in eight is
 * sampled.
 */
export function countRange(activity: PrefixActivity, { work }: ClientTable, key: Uint8Array): void {
  if (!work.isBusy) activity.of(key).reads++;
  else if (work.isOneOfEight()) activity.of(key).reads += 8;
}
