// The ConfigMap NAME-takeover. It holds what only the StatefulSet of etcd knew, so that an
// interrupted takeover can continue, and so that there is a way back. Which step is next follows
// from the cluster's objects.
import { z } from 'zod';
import type { ConfigMap } from '../../operations/kubernetes/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { Problem } from '../terminal/problem.ts';
import type { Takeover } from './context.ts';

const FILE = 'takeover.json';

const takeoverRecord = z.object({
  direction: z.enum(['forward', 'back']),
  members: z.number(),
  tlsMode: z.enum(['plain', 'server', 'mutual']),
  /** Major and minor, such as 3.6. */
  etcdVersion: z.string(),
  /** The revision is the last one with etcd. The alias is a subchart's key in the values, or ''. */
  release: z.object({ name: z.string(), revision: z.number(), alias: z.string() }).optional(),
  /** These four are absent in older records. */
  isDeployedByTool: z.boolean().default(false),
  needsOutage: z.boolean().default(false),
  hasPeerTls: z.boolean().optional(),
  clientSecret: z.string().default(''),
  etcdSelector: z.record(z.string(), z.string()),
  hasDisasterRecovery: z.boolean(),
  /** The Helm values for Binnacle's chart, as YAML. */
  values: z.string(),
});

export type TakeoverRecord = z.infer<typeof takeoverRecord>;

export const recordName = (name: string): string => `${name}-takeover`;

/** @throws Problem if the ConfigMap is damaged */
export async function readRecord({ name, kubectl }: Takeover): Promise<TakeoverRecord | undefined> {
  const found = await kubectl.get<ConfigMap>('configmap', recordName(name));
  if (found === undefined) return undefined;
  const record = jsonRecordIn(takeoverRecord, found.data?.[FILE] ?? '');
  if (record !== undefined) return record;
  throw new Problem(
    `ConfigMap ${recordName(name)} has no valid ${FILE}. If no takeover is in progress, delete it and try again.`,
  );
}

export async function writeRecord({ name, kubectl }: Takeover, record: TakeoverRecord) {
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: recordName(name) },
    data: { [FILE]: JSON.stringify(record) },
  };
  await kubectl.run(['apply', '--server-side', '-f', '-'], JSON.stringify(configMap));
}

/** What an earlier takeover has left says nothing about the data that etcd has now. */
export async function deleteClusterState({ name, kubectl }: Takeover): Promise<void> {
  const labels = `app.kubernetes.io/managed-by=binnacle,app.kubernetes.io/instance=${name}`;
  await kubectl.run(['delete', 'configmaps', '-l', labels]);
  await kubectl.run(['delete', 'secrets', '-l', labels, '--field-selector=type=kubernetes.io/tls']);
}
