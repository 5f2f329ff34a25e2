// What `npm run build:infra` compiles: the program that Pulumi starts, and the package for programs
// in other languages.
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { compile } from './build.ts';
import { capture } from './components/testing/capture.ts';

const DIRECTORY = fileURLToPath(new URL(`dist/compiled-${process.pid}`, import.meta.url));

beforeAll(() => compile(DIRECTORY));
afterAll(() => fs.rmSync(DIRECTORY, { recursive: true }));

it('is a program that registers the cluster', async () => {
  const { default: program } = (await import(`${DIRECTORY}/program.mjs`)) as {
    default: () => object;
  };
  const { resources, outputs } = await capture(program, { config: { 'binnacle:members': '5' } });
  expect(outputs['memberEndpoints']).toHaveLength(5);
  expect(resources.map(({ type, name }) => `${type} ${name}`)).toEqual(
    expect.arrayContaining([
      'binnacle:index:BinnacleCluster binnacle',
      'kubernetes:apps/v1:StatefulSet binnacle-stateful-set',
      'kubernetes:batch/v1:Job binnacle-job-reconcile',
      'kubernetes:core/v1:Service binnacle-service',
    ]),
  );
});

it('is a package of components that the host of components loads', () => {
  const program = `const { getPulumiComponents } = require('@pulumi/pulumi/provider/experimental/provider.js');
    const found = getPulumiComponents(require(${JSON.stringify(`${DIRECTORY}/package.cjs`)}));
    process.stdout.write(found.map(({ name }) => name).sort().join(' '));`;
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', program], { encoding: 'utf8' });
  expect(stderr).toBe('');
  expect(stdout).toBe('Backup BinnacleCluster BinnacleImage Monitoring Reconciler');
});
