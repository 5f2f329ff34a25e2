// What a rollout must remember across restarts of the reconciler, in two annotations of the
// StatefulSet. Each names its revision, so a newer template starts without either.
import { z } from 'zod';
import { jsonRecordIn } from '../../../foundation/platform/json-record.ts';
import {
  STATEFUL_SETS,
  type ObjectName,
  type StatefulSet,
  type ObjectApi,
} from '../../kubernetes/index.ts';

const PROOF = 'binnacle.dev/rollout-proof';
/** The operator removes it to try the same template again. */
export const FAILED = 'binnacle.dev/rollout-failed';

const names = z.array(z.string());
const failure = z.object({
  member: z.string(),
  cause: z.string(),
  /** The caller that the member did not serve, if that is the cause. */
  caller: z.string().optional(),
});
const proofRecord = z.object({
  revision: z.string(),
  /** The callers that the previous template does not serve either. */
  unserved: names,
  /** The members that worked on the previous template when the rollout stopped them. */
  stopped: names,
  /** The members that fail on the previous template too. */
  broken: names,
  /** For when no member can report it, as while the only one restarts. */
  databaseBytes: z.number().optional(),
  /** This member is returning to the previous template, which shows whether the new one is at fault. */
  suspect: failure.optional(),
  /** The previous template runs etcd. Only the takeover returns to it. */
  isTakeover: z.boolean().optional(),
});
const failedRecord = failure.extend({ revision: z.string() });

export type Failure = z.infer<typeof failure>;
export type ProofRecord = z.infer<typeof proofRecord>;

export interface Records {
  readonly proof?: ProofRecord | undefined;
  readonly failed?: z.infer<typeof failedRecord> | undefined;
}

export function recordsOf({ metadata, status }: StatefulSet): Records {
  const read = <T extends { revision: string }>(schema: z.ZodType<T>, annotation: string) => {
    const record = jsonRecordIn(schema, metadata.annotations?.[annotation]);
    return record?.revision === status?.updateRevision ? record : undefined;
  };
  return { proof: read(proofRecord, PROOF), failed: read(failedRecord, FAILED) };
}

export const newProofRecord = ({ status }: StatefulSet): ProofRecord => ({
  revision: status?.updateRevision ?? '',
  unserved: [],
  stopped: [],
  broken: [],
});

/**
 * @returns false if the StatefulSet already has exactly these records
 * @throws KubernetesError (Conflict) if it has changed since `set` was read
 */
export async function writeRecords(
  api: ObjectApi,
  name: ObjectName,
  { metadata }: StatefulSet,
  { proof, failed }: Records,
): Promise<boolean> {
  // Parsing gives the keys a fixed order, so equal records have equal texts.
  const annotations = {
    [PROOF]: proof ? JSON.stringify(proofRecord.parse(proof)) : null,
    [FAILED]: failed ? JSON.stringify(failedRecord.parse(failed)) : null,
  };
  const isStored = Object.entries(annotations).every(
    ([key, text]) => (metadata.annotations?.[key] ?? null) === text,
  );
  if (isStored) return false;
  const { resourceVersion } = metadata;
  await api.patch(STATEFUL_SETS, name, 'merge', { metadata: { resourceVersion, annotations } });
  return true;
}
