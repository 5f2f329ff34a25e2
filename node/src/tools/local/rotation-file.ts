// pki/rotation.json. It is written before the certificates, so that a rotation resumes after a
// crash.
import { hash } from 'node:crypto';
import { z } from 'zod';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { Problem } from '../terminal/problem.ts';
import { PRIVATE_MODE, readIfThere, writeChanged } from './files.ts';
import type { Paths } from './paths.ts';

const caRotation = z.object({
  /** The planner's state. See rotation/file.ts. */
  objects: z.record(z.string(), z.string()),
  stage: z.string(),
  /** What ca.crt and ca.key must contain. */
  ca: z.object({ certificate: z.string(), key: z.string() }),
  links: z.string(),
});

const rotationsSchema = z.object({
  /** The highest numbers that start nothing. */
  caGeneration: z.int(),
  certificateGeneration: z.int(),
  /** Cross-certificates from earlier CAs, for clients that read ca.crt only once. */
  links: z.string().default(''),
  /** Digests of the certificate files to replace. Emptied once none of them is in use. */
  outdated: z.array(z.string()).default([]),
  underWay: caRotation.optional(),
});

export type CaRotation = z.output<typeof caRotation>;
export type Rotations = z.output<typeof rotationsSchema>;

export const digestOf = (text = ''): string => hash('sha256', text);

/**
 * Without the file, the configured numbers count as used, so that an upgrade starts no rotation.
 * @throws Problem if the file is corrupt
 */
export function readRotations(paths: Paths, { tls }: ClusterConfig): Rotations {
  const text = readIfThere(paths.rotationFile) ?? JSON.stringify(tls);
  const rotations = jsonRecordIn(rotationsSchema, text);
  if (rotations !== undefined) return rotations;
  throw new Problem(
    `${paths.rotationFile} is corrupt. Delete it. If a CA rotation was under way, raise tls.caGeneration again once the cluster is running.`,
  );
}

export function writeRotations(paths: Paths, rotations: Rotations): void {
  writeChanged([[paths.rotationFile, `${JSON.stringify(rotations)}\n`, PRIVATE_MODE]]);
}
