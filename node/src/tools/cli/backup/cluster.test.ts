import { afterEach, expect, test, vi } from 'vitest';
import type { KitFile } from '../../../operations/cluster-config/index.ts';
import { parseLine } from '../../terminal/flags.ts';
import { isStartedByHand, selectedKit } from './cluster.ts';
import { SECONDARY } from '../../terminal/job-flags.ts';

const flagsOf = (...argv: string[]) => parseLine(argv, [SECONDARY]).flags;
const kit = {} as KitFile; // no field is read

afterEach(() => void vi.unstubAllEnvs());

test('--secondary is rejected outside Kubernetes', async () => {
  await expect(selectedKit(flagsOf('--secondary'))).rejects.toThrow('only on Kubernetes');
});

test.each([
  ['db-backup-29981010-', false],
  ['db-secondary-29981010-', false],
  [`${'a'.repeat(39)}-secondary-29981010-`, false],
  [`${'a'.repeat(40)}-secondary-29981010-`, false],
  ['db-secondary-1799027206-', true],
  ['db-backup-0104-0155-3fa9-', true],
])('a pod named after %s was started by hand: %s', (prefix, isManual) => {
  vi.stubEnv('POD_NAME', `${prefix.slice(0, 58)}x7k2p`);
  expect(isStartedByHand(kit)).toBe(isManual);
});
