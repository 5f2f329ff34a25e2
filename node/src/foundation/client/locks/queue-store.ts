// The part of a client that the queues use. Keys are relative to the client's namespace.
import type { KvClient } from '../kv.ts';
import type { Bytes } from '../keys.ts';
import type { LeaseClient } from '../lease.ts';
import type { Watch, WatchOptions } from '../watch.ts';
import type { AuditSchedule } from './audit-schedule.ts';

/** A client shares its schedule with its namespaces, so an audit adds the namespace itself. */
export interface Audits {
  readonly schedule: AuditSchedule;
  readonly namespace: Uint8Array;
}

export interface QueueStore extends Pick<KvClient, 'get' | 'range' | 'txn'> {
  readonly audits: Audits;
  readonly endpoints: readonly string[];
  readonly leases: Pick<LeaseClient, 'timeToLive'>;
  watch(key: Bytes, options: WatchOptions): Watch;
}
