// Locks and elections. Both are a queue of keys under one prefix, with at most one key per session.
//
// The promise: a task holds a lock, or leads, only while its key is the oldest in the queue. If
// that stops being true, the task is notified within its session's TTL. No waiter stays blocked by
// a key that no task owns. While the audit cannot read a key, the task keeps it and the client
// warns, unless that key itself is denied for a whole TTL.
//
// - session.ts ties the keys to a lease, so they are deleted when their owner dies. The session
//   ends before that lease can expire, and when the cluster ID changes, except in a planned move.
// - wait-queues.ts lets one task of a session use a key at a time, and deletes the keys that failed
//   calls leave behind.
// - queue-entry.ts makes a task the holder once no older key exists and its own still does. It also
//   releases the key, and reports its loss.
// - queue-tracking.ts follows keys with watches, so that a waiter starts without delay.
// - queue-audit.ts finds what no watch reports: a holder's key that is gone or overtaken, and a
//   released key that a restore has brought back. audit-schedule.ts runs it three times per TTL,
//   and audit-reads.ts batches its reads so that one failing key does not hide the others.
// - lock.ts and election.ts present an entry as a HeldLock or a Leadership.
//
// Only session.ts depends on Client. The queues use the QueueStore of queue-store.ts.
export { AuditSchedule } from './audit-schedule.ts';
export { Election, NotLeaderError, type Leadership } from './election.ts';
export { Mutex, type HeldLock, type LockGuard } from './lock.ts';
export type { Audits } from './queue-store.ts';
export { Session, type SessionOptions } from './session.ts';
