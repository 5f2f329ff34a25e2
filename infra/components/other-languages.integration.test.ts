// For a program in another language, a plugin constructs each component with a new runtime state.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startUpdate } from './testing/plugin.ts';

test('several clusters, also from two plugins, each register a hook', async () => {
  const { startPlugin, hooks } = await startUpdate();
  const [first, second] = await Promise.all([startPlugin(), startPlugin()]);
  await first('BinnacleCluster', 'a', { name: 'a' });
  await first('BinnacleCluster', 'b', { name: 'b' });
  await second('BinnacleCluster', 'c', { name: 'c' });
  expect(hooks).toHaveLength(3);
});

test('a second component for the same cluster is rejected', async () => {
  const { startPlugin, errors } = await startUpdate();
  const construct = await startPlugin();
  await construct('BinnacleCluster', 'a', {});
  // The engine would stop the plugin, which does not respond.
  construct('BinnacleCluster', 'b', {}).catch(() => undefined);
  await expect.poll(() => errors[0]).toContain('a and b would both manage cluster binnacle');
});

test('an image is pushed without a dynamic provider', async () => {
  const context = mkdtempSync(join(tmpdir(), 'binnacle-image-'));
  onTestFinished(() => rmSync(context, { recursive: true }));
  for (const name of ['Dockerfile', 'node-amd64']) writeFileSync(join(context, name), '');
  const { startPlugin, types } = await startUpdate();
  const construct = await startPlugin();
  await construct('BinnacleImage', 'a', {
    registry: 'r.example',
    platform: 'linux/amd64',
    context,
  });
  expect(types).toEqual(['binnacle:index:BinnacleImage', 'docker:index/image:Image']);
});
