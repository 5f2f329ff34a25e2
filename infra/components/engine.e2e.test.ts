// Updates without a preview, on Pulumi's real engine. One that is rejected exits, gives the reason
// and changes nothing. The Kubernetes provider renders to files instead of a cluster.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { isFullRun } from '../../node/src/foundation/platform/testing/variants.ts';
import { STORAGE_LABEL } from './workarounds/existing.ts';
import type { BinnacleClusterArgs } from './index.ts';
import { hasEngine, HOW_TO_GET_ENGINE } from './testing/engine.ts';
import { renderedStack, type Options } from './testing/rendered-stack.ts';

const root = mkdtempSync(join(tmpdir(), 'binnacle-engine-'));
afterAll(() => rmSync(root, { recursive: true }));
beforeEach(({ skip }) => skip(!hasEngine(), `not deployed: ${HOW_TO_GET_ENGINE}`));

const deployed = (args: BinnacleClusterArgs, opts?: Options) => renderedStack(root, args, opts);

/** A valid change that would restart the members. */
const RESTART = { extraFlags: ['--heartbeat-interval=200'] };
const EPHEMERAL = { storage: { ephemeral: true } };

describe('a cluster with persistent volumes', () => {
  let shared: ReturnType<typeof deployed> | undefined;

  test.for<[string, BinnacleClusterArgs, string]>([
    ['another name', { name: 'other' }, 'manages cluster binnacle in namespace shop'],
    ['ephemeral storage', EPHEMERAL, 'storage.ephemeral: is true, but the members'],
    ['an invalid output', { members: pulumi.output(0) }, 'members: must be the number'],
    [
      'an output that conflicts with another setting',
      { storage: { size: '1Gi', quota: pulumi.output('8GiB') } },
      'storage.quota: ',
    ],
  ])('rejects %s and changes nothing', async ([, args, reason]) => {
    const { up, manifests } = await (shared ??= deployed({}));
    const before = manifests();
    const error = await up({ ...args, ...RESTART }).then(() => 'accepted', String);
    expect(error).toContain(reason);
    expect(error).not.toContain('unrecognized resource type');
    expect(manifests()).toEqual(before);
  });
});

// Each of these deploys another stack.
if (isFullRun) {
  test('an ephemeral cluster rejects volumes, changes nothing and accepts the next update', async () => {
    const { up, manifests } = await deployed(EPHEMERAL);
    const before = manifests();
    await expect(up(RESTART)).rejects.toThrow('storage.ephemeral: is false, but the members');
    expect(manifests()).toEqual(before);
    await up({ ...EPHEMERAL, ...RESTART });
    expect(JSON.stringify(manifests())).toContain(RESTART.extraFlags[0]);
  });

  test('a stack from before the storage label rejects ephemeral storage and recovers', async () => {
    const withoutLabel: pulumi.ResourceTransformation = ({ type, props, opts }) => {
      if (!type.endsWith(':ServiceAccount')) return undefined;
      const metadata = pulumi.output(props['metadata']).apply((known) => {
        const { [STORAGE_LABEL]: _, ...labels } = known.labels;
        return { ...known, labels };
      });
      return { props: { ...props, metadata }, opts };
    };
    const { up, manifests } = await deployed({}, { transformations: [withoutLabel] });
    const before = manifests();
    expect(JSON.stringify(before)).not.toContain(STORAGE_LABEL);
    await expect(up(EPHEMERAL)).rejects.toThrow('storage.ephemeral: is true, but the members');
    await up({});
    // Only an API server gives the Job a new name; test/e2e covers that.
    const lasting = Object.entries(before).filter(([name]) => !name.startsWith('batch_v1-job-'));
    expect(manifests()).toMatchObject(Object.fromEntries(lasting));
  });

  test('recreating the reconcile Job leaves an application that uses the client Secret alone', async () => {
    // The provider does the same with a Job that failed.
    const deleteFirst: pulumi.ResourceTransformation = ({ type, props, opts }) =>
      type.endsWith(':Job') ? { props, opts: { ...opts, deleteBeforeReplace: true } } : undefined;
    const { up } = await deployed({});
    const { stdout } = await up(RESTART, { transformations: [deleteFirst] });
    expect(stdout).toMatch(/db-job-reconcile delet/);
    expect(stdout).not.toMatch(/Job web delet/);
  });
}
