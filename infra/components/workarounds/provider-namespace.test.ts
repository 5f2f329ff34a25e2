import kubernetes from '@pulumi/kubernetes';
import { expect, test } from 'vitest';
import { Backup, BinnacleCluster, Monitoring, Reconciler } from '../index.ts';
import { capture, manifestOf } from '../testing/capture.ts';

const cluster = {
  backup: { enabled: true },
  networkPolicy: { defaultDeny: true },
  monitoring: { serviceMonitor: { enabled: true } },
};

const inNamespace = (namespace: string) => ({
  provider: new kubernetes.Provider('team', { namespace }),
});

async function expectRejected(program: () => unknown, config = {}): Promise<void> {
  let names: readonly string[] = [];
  const onRegister = (all: readonly string[]) => void (names = all);
  await expect(capture(() => void program(), { config, onRegister })).rejects.toThrow(
    'provider has the namespace orders',
  );
  expect(names.filter((name) => name.startsWith('db-'))).toEqual([]);
}

test('a cluster without a namespace creates nothing if its provider has one', () =>
  expectRejected(() => new BinnacleCluster('db', cluster, inNamespace('orders'))));

test.each([Backup, Monitoring, Reconciler])(
  'nor does $name, also with the default provider',
  (Component) =>
    expectRejected(() => new Component('db', { cluster }), { 'kubernetes:namespace': 'orders' }),
);

test.each([
  [{ namespace: 'default' }, 'orders'],
  [{}, 'default'],
])('%j with a provider in %s uses default', async (args, provided) => {
  const { resources } = await capture(
    () => void new BinnacleCluster('db', args, inNamespace(provided)),
  );
  const set = resources.find(({ name }) => name === 'db-stateful-set')!;
  expect(manifestOf(set)).toMatchObject({ metadata: { namespace: 'default' } });
});
