// Repeats mixed.serial.test.ts with the other versions of etcd.
import { test } from 'vitest';
import { expectLinearizableWith, MIXED_TIMEOUT_MS, SEED } from './mixed-history.ts';

test.for(['etcd 3.6', 'etcd 3.7'] as const)(
  `a cluster with %s stays linearizable (seed ${SEED})`,
  { timeout: MIXED_TIMEOUT_MS },
  (name, context) => expectLinearizableWith(name, context),
);
