// The reconciler's task for declared clients at two sites. The stores are real local clusters, and
// Kubernetes is simulated.
import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import {
  CONFIG_MAPS,
  RBAC_ROLES,
  SECRETS,
  clientRoleName,
  type KitClient,
} from '../../../node/src/operations/kubernetes/index.ts';
import { parseClientState } from '../../../node/src/store/server-flags/client-state.ts';
import {
  placeholderRecord,
  recordData,
} from '../../../node/src/operations/kubernetes/cluster-record.ts';
import { CertificateTask } from '../../../node/src/operations/reconcile/certificate-task.ts';
import { ClientJob } from '../../../node/src/operations/reconcile/clients/job.ts';
import { ClientTask } from '../../../node/src/operations/reconcile/clients/task.ts';
import { textsOf } from '../../../node/src/operations/rotation/entries.ts';
import {
  START_MS,
  testClient,
  testKit,
} from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { runTask } from '../../../node/src/operations/reconcile/testing/run-task.ts';
import { SimulatedCluster } from '../../../node/src/operations/reconcile/testing/simulated-cluster.ts';
import { createSites, move, type Site } from '../../support/sites.ts';

const OPTIONS = { gateTimeoutMs: 120_000, clientGraceMs: 0 };
const [shop, web] = [testClient({ name: 'shop' }), testClient({ name: 'web' })];

function releaseFor(site: Site) {
  const kit = testKit({ mode: 'plain' }, 1);
  const cluster = new SimulatedCluster(kit, { ...OPTIONS, random: () => 0.5, startMs: START_MS });
  const { api } = cluster;
  const world = {
    api,
    endpoint: site.endpoints[0]!,
    query: (address: string) => cluster.query(address),
    now: () => cluster.now,
    sleep: (milliseconds: number) => cluster.sleep(milliseconds).then(() => cluster.settle()),
    print: () => {},
    emitEvent: () => Promise.resolve(),
  };
  const job = new ClientJob(world, kit, OPTIONS);
  onTestFinished(() => job.close());
  const secret = (name: string) => textsOf(api.peek(SECRETS, `binnacle-${name}`));
  return {
    api,
    secret,
    async deploy(role: 'primary' | 'standby', ...clients: KitClient[]) {
      cluster.configure({ ...kit, clients });
      for (const client of clients)
        api.put(RBAC_ROLES, { metadata: { name: clientRoleName(kit, client) } });
      await runTask(new CertificateTask(world, OPTIONS), world, cluster.kit);
      const standby = { role, epoch: 0, usedRequests: [], candidates: {} };
      const record = { ...placeholderRecord(undefined, 'binnacle-0', cluster.now), generation: 2 };
      const data = recordData({ ...record, standby });
      api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-cluster' }, data });
      return runTask(new ClientTask(job, world.now, OPTIONS), world, cluster.kit);
    },
    /** The local archiver reads the login as a pod does. */
    mountLogin(): void {
      mkdirSync(site.path('login'));
      for (const [key, text] of Object.entries(secret('login')))
        writeFileSync(site.path(`login/${key}`), text);
    },
  };
}

test('deployments finish at both sites, and passwords outlast a move', async () => {
  await using sites = await createSites({ members: 1, mode: 'plain' });
  const { east, west } = sites;
  const [primary, standby] = [releaseFor(east), releaseFor(west)];
  await east.binnacle('up', '--detach');
  expect(await primary.deploy('primary', shop, web)).toMatchObject({ reason: 'UpToDate' });
  primary.mountLogin();
  await east.binnacle('stop');
  await east.binnacle('up', '--detach');
  for (const name of ['binnacle-clients', 'binnacle-login'])
    standby.api.put(SECRETS, { metadata: { name }, data: primary.api.peek(SECRETS, name)!.data! });
  standby.mountLogin();
  await west.binnacle('up', '--detach');
  expect(await standby.deploy('standby', shop)).toEqual({
    reason: 'Deferred',
    message: 'waiting until this cluster is promoted',
  });
  await west.catchUpWith(east);

  await move(east, west);
  expect(await primary.deploy('primary', shop, web)).toMatchObject({
    reason: 'Deferred',
    message: expect.stringContaining('stepped down for west'),
  });
  const stored = primary.api.peek(CONFIG_MAPS, 'binnacle-tls')?.data?.['clients.json'];
  expect(parseClientState(stored).report?.clients).toEqual([]);
  expect(await standby.deploy('primary', shop)).toMatchObject({
    reason: 'Degraded',
    message: expect.stringContaining('the former primary declared the user web'),
  });
  for (const user of ['shop', 'web']) {
    const password = primary.secret(user)['password']!;
    using client = new Client({ endpoints: west.endpoints, user, password });
    await client.put(`/${user}/key`, '');
  }

  expect(await standby.deploy('primary', shop, web)).toMatchObject({ reason: 'UpToDate' });
  for (const user of ['shop', 'web']) expect(standby.secret(user)).toEqual(primary.secret(user));
});
