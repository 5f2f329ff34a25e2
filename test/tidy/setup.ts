// Runs before each test file.
import * as fc from 'fast-check';
import { expect } from 'vitest';

// Property tests use a fixed seed, so that a failure is caused by the change. PROPERTY_SEED=random
// tries other values, and PROPERTY_SEED=123 reproduces a run.
const wanted = process.env['PROPERTY_SEED'] ?? '1';
fc.configureGlobal(wanted === 'random' ? {} : { seed: Number(wanted) });

// The default comparison goes byte by byte, which would take a fifth of the total test time.
expect.addEqualityTesters([
  (a: unknown, b: unknown) =>
    a instanceof Uint8Array && b instanceof Uint8Array && a.constructor === b.constructor
      ? Buffer.compare(a, b) === 0
      : undefined,
]);
