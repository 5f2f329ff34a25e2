// The lease module: leases, their expiry, and the keys attached to them.
export { LEASE_POLL_INTERVAL_MS } from './countdown.ts';
export { Lease } from './lease.ts';
export { retireLeases } from './lease-bucket.ts';
export { LeaseClock } from './lease-clock.ts';
export { leaseStoreOf, type LeaseStore } from './lease-store.ts';
export { prolongLeases } from './prolong.ts';
export { LeaseTable } from './table.ts';
export {
  NotPrimaryError,
  Timekeeper,
  type LeaseEnd,
  type LeaseJournal,
  type LeaseTimes,
  type TimekeeperDeps,
} from './timekeeper.ts';
export { loadLeases, storeLease } from './lease-bucket.ts';
