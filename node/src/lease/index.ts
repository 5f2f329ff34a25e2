// The lease module: leases, their expiry, and the keys attached to them.
export { LEASE_POLL_INTERVAL_MS } from './countdown.ts';
export { FOREVER, Lease } from './lease.ts';
export { LeaseClock } from './lease-clock.ts';
export type { LeaseBackend } from './lease-bucket.ts';
export { leaseStoreOf, type KeyDeleter, type LeaseStore } from './lease-store.ts';
export {
  Lessor,
  MAX_LEASE_TTL_SECONDS,
  NotPrimaryError,
  type Checkpointer,
  type LeaseJournal,
  type LeaseTimeLeft,
  type LessorOptions,
} from './lessor.ts';
export { prolongLeases } from './prolong.ts';
