// The lease module: leases, their expiry, and the keys attached to them.
export { LEASE_POLL_INTERVAL_MS } from './countdown.ts';
export { FOREVER, Lease } from './lease.ts';
export { LeaseClock } from './lease-clock.ts';
export { leaseStoreOf, type LeaseStore } from './lease-store.ts';
export { Lessor, NotPrimaryError, type LeaseJournal } from './lessor.ts';
export { prolongLeases } from './prolong.ts';
