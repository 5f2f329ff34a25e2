import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { certificatesOf } from '../../foundation/pki/index.ts';
import { nextCaStep } from './ca-steps.ts';
import type { Rotations } from './rotation-file.ts';

const STORED = new URL('./testdata/rotation-0.10.0.json', import.meta.url);

test('a rotation that version 0.10.0 began continues with the CA that it created', async () => {
  const config = clusterSchema.parse({ members: 1, tls: { caGeneration: 2 } });
  const stored: Rotations = JSON.parse(readFileSync(STORED, 'utf8'));
  const idsOf = (pem: string) => certificatesOf(pem).map(({ fingerprint }) => fingerprint);
  const [old, next] = idsOf(stored.underWay!.ca.certificate);
  const trusted = new Set<string>();
  let nowMs = Date.parse('2026-12-02T00:00:00Z');
  for (let step = stored.underWay; step !== undefined; nowMs += 5_000) {
    trusted.add(idsOf(step.ca.certificate).join());
    step = await nextCaStep(config, step, new Date(nowMs));
  }
  expect([...trusted]).toEqual([`${old},${next}`, `${next},${old}`, next]);
});
