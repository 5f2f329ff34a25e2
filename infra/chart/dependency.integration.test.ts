// The chart as an aliased subchart, in a values section that also has the parent's keys.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { VERSION } from '../../node/src/operations/cluster-config/index.ts';
import { CHART, helm, needsHelm, objectsIn } from './testing/helm.ts';

const PARENT = `apiVersion: v2
name: shop
version: 1.0.0
dependencies:
  - { name: binnacle, alias: etcd, version: ${VERSION}, condition: etcd.enabled }
`;

let parent: string;
beforeAll(() => {
  parent = mkdtempSync(join(tmpdir(), 'binnacle-parent-'));
  writeFileSync(join(parent, 'Chart.yaml'), PARENT);
  mkdirSync(join(parent, 'charts'));
  cpSync(CHART, join(parent, 'charts/binnacle'), { recursive: true });
});
afterAll(() => rmSync(parent, { recursive: true }));

const render = async (etcd: object, more = {}) =>
  objectsIn(await helm(['template', 'my', parent], { etcd, ...more }));

it('accepts keys that only the parent reads, and the global storage class', async (test) => {
  needsHelm(test);
  const objects = await render(
    { enabled: true, prefix: '/apisix', replicaCount: 1, service: { port: 2379 }, members: 5 },
    { global: { storageClass: 'fast' } },
  );
  const set = objects.find(({ kind }) => kind === 'StatefulSet');
  expect(set).toMatchObject({
    metadata: { name: 'my-etcd' },
    spec: { replicas: 5, volumeClaimTemplates: [{ spec: { storageClassName: 'fast' } }] },
  });
});

it('has the name that parent charts expect of their etcd', async (test) => {
  needsHelm(test);
  const address = 'http://{{ .Release.Name }}-etcd.ns.svc.{{ .Values.etcd.clusterDomain }}';
  mkdirSync(join(parent, 'templates'), { recursive: true });
  writeFileSync(
    join(parent, 'templates/client.yaml'),
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: client }\ndata: { host: "${address}" }\n`,
  );
  const hostWith = async (etcd: object) =>
    JSON.stringify((await render(etcd)).find(({ metadata }) => metadata.name === 'client'));
  expect(await hostWith({})).toContain('http://my-etcd.ns.svc.cluster.local');
  const objects = JSON.stringify(
    await render({ name: 'etcd', fullnameOverride: 'my-etcd', clusterDomain: 'corp' }),
  );
  expect(objects).toContain('--kubernetes-cluster-domain=corp');
  expect(objects).toContain('my-etcd-headless');
});

it('names them in its notes', async (test) => {
  needsHelm(test);
  const text = '{{ include "binnacle.notes" . | toJson }}';
  const notes = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: notes }\ndata:\n  text: ${text}\n`;
  const objects = await render({ prefix: '/apisix', nodeSelector: {}, extraDeploy: [notes] });
  const said = JSON.stringify(objects.find(({ metadata }) => metadata.name === 'notes'));
  expect(said).toContain('nodeSelector: is a key from another chart: use placement.nodeSelector');
  expect(said).toContain('prefix: unknown key');
});

it('rejects a key that looks like a typo of its own', async (test) => {
  needsHelm(test);
  await expect(render({ memberss: 5 })).rejects.toThrow('did you mean members?');
  await expect(render({ members: 'five' })).rejects.toThrow('members: must be the number');
});
