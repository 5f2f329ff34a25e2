// The Automation API example on Pulumi's real engine. The Kubernetes provider renders to files
// instead of a cluster. It cannot refresh those, so a second deployment is not tested.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { engineEnvironment, hasEngine, HOW_TO_GET_ENGINE } from '../components/testing/engine.ts';
import { deployCluster } from './automation.ts';

test('deployCluster creates a cluster', async ({ skip }) => {
  skip(!hasEngine(), `not deployed: ${HOW_TO_GET_ENGINE}`);
  const root = mkdtempSync(join(tmpdir(), 'binnacle-automation-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  for (const [name, value] of Object.entries(engineEnvironment(root))) vi.stubEnv(name, value);
  const config = { 'kubernetes:renderYamlToDirectory': { value: join(root, 'objects') } };

  const created = await deployCluster('shop', { members: 1, namespace: 'shop' }, config);
  expect(created.outputs['endpoint']?.value).toBe('https://binnacle.shop.svc.cluster.local:2379');
  expect(created.outputs['memberEndpoints']?.value).toHaveLength(1);
  const rendered = readdirSync(join(root, 'objects/1-manifest'));
  expect(rendered).toContainEqual(expect.stringMatching(/statefulset-shop-binnacle\.yaml$/));
});
