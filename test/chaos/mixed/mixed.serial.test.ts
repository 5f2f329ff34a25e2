// Mixed clusters with the oldest supported etcd, and with the last release.
import { test } from 'vitest';
import { expectLinearizableWith, MIXED_TIMEOUT_MS, SEED } from './mixed-history.ts';

test.for(['etcd 3.5', 'the last release'] as const)(
  `a cluster with %s stays linearizable (seed ${SEED})`,
  { timeout: MIXED_TIMEOUT_MS },
  (name, context) => expectLinearizableWith(name, context),
);
