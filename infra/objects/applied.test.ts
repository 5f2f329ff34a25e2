// Helm 4 and Pulumi use server-side apply, which rejects lists with duplicate keys. This checks
// every object of every test configuration.
import { expect, it } from 'vitest';
import { configurations } from '../chart/testing/matrix.ts';
import {
  clusterSchema,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { clusterObjects } from './index.ts';

/** List → fields, as Kubernetes' OpenAPI has them (x-kubernetes-list-map-keys). */
const KEYS: Readonly<Record<string, readonly string[]>> = {
  containers: ['name'],
  env: ['name'],
  imagePullSecrets: ['name'],
  initContainers: ['name'],
  topologySpreadConstraints: ['topologyKey', 'whenUnsatisfiable'],
  volumeMounts: ['mountPath'],
  volumes: ['name'],
};
/** Of containers, and of Services. */
const PORT_KEYS = ['containerPort', 'port', 'protocol'];

function repeated(value: unknown, path: string): string[] {
  if (typeof value !== 'object' || value === null) return [];
  const keys = path.endsWith('.ports') ? PORT_KEYS : KEYS[path.split('.').at(-1)!];
  const entries = Object.entries(value) as [string, Record<string, unknown>][];
  const names =
    keys === undefined || !Array.isArray(value)
      ? []
      : entries.map(([, entry]) => `${path} ${keys.map((key) => String(entry[key])).join()}`);
  return [
    ...names.filter((name, index) => names.indexOf(name) !== index),
    ...entries.flatMap(([key, each]) => repeated(each, `${path}.${key}`)),
  ];
}

const repeatedIn = (input: ClusterConfigInput): string[] =>
  clusterObjects(clusterSchema.parse(input), { namespace: 'x', managedBy: 'Pulumi' }).flatMap(
    (object) => repeated(object, object.kind),
  );

it.each(configurations())('has no entry twice: %s', (_, input) => {
  expect(repeatedIn(input)).toEqual([]);
});

it('detects a duplicate', () => {
  const sidecars = [{ name: 'binnacle', image: 'example.com/proxy:1' }];
  expect(repeatedIn({ sidecars })).toEqual(['StatefulSet.spec.template.spec.containers binnacle']);
});
