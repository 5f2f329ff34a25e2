// Programs that put the cluster's outputs in the ConfigMap `app`, which the members may need.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { afterAll, expect, test, vi } from 'vitest';
import { BinnacleCluster, type BinnacleClusterArgs } from '../index.ts';
import { capture } from '../testing/capture.ts';

const bin = mkdtempSync(join(tmpdir(), 'binnacle-needed-'));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(bin, { recursive: true });
});

const name = 'app';
const volume = (source: object) => ({ extraVolumes: [{ name: 'extra', ...source }] });
const variable = (key: string) => ({ name: 'A', valueFrom: { configMapKeyRef: { name, key } } });
const MOUNTED = volume({ configMap: { name } });
const HAS_CONFIG_MAP = `case "$*" in *'get ConfigMap app '*) echo '{"data":{"old":""}}'; esac`;

/** Whether the ConfigMap is created after members that are slow to start. */
async function waits(args: BinnacleClusterArgs, kubectl: string): Promise<boolean> {
  writeFileSync(join(bin, 'kubectl'), `#!/bin/sh\n${kubectl}`, { mode: 0o755 });
  vi.stubEnv('PATH', bin).stubEnv('KUBECONFIG', join(bin, 'kubectl'));
  const created = Promise.withResolvers<void>();
  const { resources } = await capture(
    () => {
      const { endpoint, memberEndpoints, clientSecretName } = new BinnacleCluster('db', args);
      const data = { all: pulumi.jsonStringify([endpoint, memberEndpoints, clientSecretName]) };
      new kubernetes.core.v1.ConfigMap(name, { data }).id.apply(() => created.resolve());
    },
    { untilReady: { 'db-stateful-set': () => Promise.race([created.promise, sleep(6_000)]) } },
  );
  const names = resources.map((each) => each.name);
  return names.indexOf(name) > names.indexOf('db-service');
}

test.each<[string, BinnacleClusterArgs, string]>([
  ['a missing ConfigMap', MOUNTED, ''],
  ['a ConfigMap that cannot be looked up', MOUNTED, 'exit 1'],
  ['a missing Secret', volume({ secret: { secretName: pulumi.output(name) } }), HAS_CONFIG_MAP],
  ['a missing key', { extraEnv: [variable('new')] }, HAS_CONFIG_MAP],
  [
    'a missing projected key',
    volume({ projected: { sources: [{ configMap: { name, items: [{ key: 'new' }] } }] } }),
    HAS_CONFIG_MAP,
  ],
  [
    "a sidecar's missing Secret",
    { sidecars: [{ name: 'proxy', image: 'proxy', envFrom: [{ secretRef: { name } }] }] },
    '',
  ],
])('the outputs do not wait for members that need %s', async (_, args, kubectl) => {
  expect(await waits(args, kubectl)).toBe(false);
});

test('they wait if each object exists, is optional or is created by the cluster', async () => {
  const extraVolumes = [
    { name: 'a', configMap: { name } },
    { name: 'b', configMap: { name: 'other', optional: true } },
    { name: 'c', secret: { secretName: 'binnacle-client-tls' } },
  ];
  expect(await waits({ extraVolumes, extraEnv: [variable('old')] }, HAS_CONFIG_MAP)).toBe(true);
});
