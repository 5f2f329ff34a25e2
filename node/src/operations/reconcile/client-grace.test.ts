import { expect, test } from 'vitest';
import { graceMs } from './client-grace.ts';
import { testKit } from '../cluster-config/testing/kit.ts';

test('clients get 30 seconds beyond the kubelets’ sync delay', () => {
  const graceOf = (clientGraceSeconds: number) =>
    graceMs(testKit({ clientGraceSeconds }), { clientGraceMs: 0 });
  expect([90, 0, 200].map(graceOf)).toEqual([120_000, 0, 230_000]);
});
