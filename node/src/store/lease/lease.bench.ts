// Measures renewals, grants and revocations.
import type { Benchmarks } from '../../foundation/base/testing/benchmark.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import type { LeaseBackend } from './lease-bucket.ts';
import { LeaseTable } from './table.ts';
import { FakeLeader } from './testing/fake-leader.ts';

const LEASES = 5000;
const STRIDE = 1013n;
const TTL_SECONDS = 40;

/** Stores nothing, because the backend has its own benchmarks. */
const BUCKET = { put: () => {}, delete: () => {}, forEach: () => {} };
const BACKEND: LeaseBackend = { bucket: () => BUCKET };
const NO_KEYS: readonly string[] = [];

function filled() {
  const clock = new FakeClock();
  const table = new LeaseTable(BACKEND, { minTtlSeconds: 1 });
  const { timekeeper } = new FakeLeader(table, clock);
  for (let i = 1; i <= LEASES; i++) table.grant(BigInt(i), TTL_SECONDS);
  return { table, timekeeper, clock };
}

export const benchmarks: Benchmarks = {
  'lease: renew one of 5,000': {
    start: () => {
      const { timekeeper, clock } = filled();
      const ids = Array.from({ length: LEASES }, (_, i) => ((BigInt(i) * STRIDE) % 5000n) + 1n);
      return (call) => {
        clock.advance(1);
        return timekeeper.renewNow(ids[call % LEASES]!);
      };
    },
  },
  'lease: grant and revoke among 5,000': {
    start: () => {
      const { table } = filled();
      const id = BigInt(LEASES) + 1n;
      return () => {
        table.remove(table.grant(id, TTL_SECONDS), NO_KEYS);
      };
    },
  },
};
