// Mixed clusters with each supported etcd, and with the last release, which test/compat also mixes.
import { test } from 'vitest';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { expectLinearizableWith, MIXED_TIMEOUT_MS, SEED } from './mixed-history.ts';

test.for(variants(['etcd 3.5', 'etcd 3.6', 'etcd 3.7', 'the last release']))(
  `a cluster with %s stays linearizable (seed ${SEED})`,
  { timeout: MIXED_TIMEOUT_MS },
  (name, context) => expectLinearizableWith(name, context),
);
