// The metrics registry, with etcd's names, types and labels. Components keep plain counters, which
// are read at scrape time. etcd metrics that do not apply to Binnacle are omitted.
import { Registry } from 'prom-client';
import type { HealthObserver } from '../../api/index.ts';
import { Distribution, exponentialBounds, formatId } from '../../../foundation/base/index.ts';
import type { PeerMetrics } from '../../peer/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import {
  CallMetrics,
  collectProcessMetrics,
  healthMetrics,
  peerMetrics,
  registerCounter,
  registerGauge,
  registerHistogram,
} from '../../telemetry/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import { registerMemberFacts } from './member-facts.ts';
import {
  checkpointCounters,
  databaseGauges,
  diskGauges,
  memoryCounters,
  memoryGauges,
  raftCounters,
  raftGauges,
  storeCounters,
  storeGauges,
} from './member-gauges.ts';
import { registerMemberHistograms } from './member-histograms.ts';
import type { Member } from '../member/member.ts';

export class Metrics {
  readonly registry = new Registry();
  readonly walSyncSeconds = new Distribution(exponentialBounds(0.001, 14));
  readonly commitSeconds = new Distribution(exponentialBounds(0.001, 14));
  readonly peer: PeerMetrics;
  readonly calls: CallMetrics;
  readonly health: HealthObserver;
  private localId = '';

  /** @param level --metrics */
  constructor(level: ServerConfig['metrics'] = 'basic') {
    collectProcessMetrics(this.registry);
    registerHistogram(
      this.registry,
      'etcd_disk_wal_fsync_duration_seconds',
      'Time to sync the write-ahead log.',
      [],
      () => [this.walSyncSeconds],
    );
    registerHistogram(
      this.registry,
      'etcd_disk_backend_commit_duration_seconds',
      'Time to commit a batch of changes to the database.',
      [],
      () => [this.commitSeconds],
    );
    this.calls = new CallMetrics(this.registry, level === 'extensive');
    this.health = healthMetrics(this.registry);
    this.peer = peerMetrics(this.registry, () => this.localId);
  }

  text(): Promise<string> {
    return this.registry.metrics();
  }

  /** Registers the metrics of a member and its storage. */
  follow(member: Member, boot: Bootstrapped): void {
    this.localId = formatId(member.localId);
    registerMemberFacts(this.registry, member);
    registerMemberHistograms(this.registry, member, boot);
    const gauges = [
      ...raftGauges(member),
      ...databaseGauges(member),
      ...memoryGauges(member),
      ...storeGauges(member),
      ...diskGauges(boot),
    ];
    for (const [name, help, read] of gauges) registerGauge(this.registry, name, help, read);
    for (const [name, help, read] of [
      ...raftCounters(member),
      ...storeCounters(member),
      ...checkpointCounters(member),
      ...memoryCounters(member),
    ])
      registerCounter(this.registry, name, help, read);
  }
}
