import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { afterEach, expect, test, vi } from 'vitest';
import { Backup, BinnacleCluster, Monitoring, Reconciler } from '../index.ts';
import { capture, manifestOf } from '../testing/capture.ts';

afterEach(() => vi.restoreAllMocks());

async function deploy(program: () => unknown, config = {}) {
  const warn = vi.spyOn(pulumi.log, 'warn').mockResolvedValue();
  const { resources } = await capture(() => void program(), { config });
  const warnings = warn.mock.calls.map(([message]) => message);
  return { resources, warnings: warnings.filter((text) => text.startsWith('namespace:')) };
}

const inNamespace = (namespace: string) => ({
  provider: new kubernetes.Provider('team', { namespace }),
});

test("a cluster stays in default, and warns once that it ignores its provider's namespace", async () => {
  const { resources, warnings } = await deploy(
    () => new BinnacleCluster('db', { backup: { enabled: true } }, inNamespace('orders')),
  );
  expect(warnings).toEqual([expect.stringContaining("its provider's namespace orders")]);
  const set = resources.find(({ name }) => name === 'db-stateful-set')!;
  expect(manifestOf(set)).toMatchObject({ metadata: { namespace: 'default' } });
});

test.each([Backup, Monitoring, Reconciler])(
  '$name warns too, also of the default provider',
  async (Component) => {
    const config = { 'kubernetes:namespace': 'orders' };
    const { warnings } = await deploy(() => new Component('db', {}), config);
    expect(warnings).toHaveLength(1);
  },
);

test.each([
  [{ namespace: 'default' }, 'orders'],
  [{}, 'default'],
])('%j with a provider in %s needs no warning', async (args, provided) => {
  const { warnings } = await deploy(() => new Monitoring('db', args, inNamespace(provided)));
  expect(warnings).toEqual([]);
});
