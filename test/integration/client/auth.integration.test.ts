// A cluster with authentication, set up from the command line. Clients log in, and log in again
// when their tokens become invalid.
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { CtlProcess } from '../cli/ctl-process.ts';
import type { Outcome } from '../../support/run-binnacle.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

let cluster: TestCluster;
const clients: Client[] = [];

const clientOf = (user?: string, password = `${user}'s`): Client => {
  const login = user === undefined ? {} : { user, password };
  const client = new Client({ endpoints: cluster.endpoints, ...login });
  clients.push(client);
  return client;
};

const run = (line: string, input = ''): Promise<Outcome> =>
  new CtlProcess(line.split(' '), { ETCDCTL_ENDPOINTS: cluster.endpoints.join(',') }, input)
    .outcome;

/** Runs `binnacle ctl`, which must succeed, with the password on standard input. */
async function ctl(line: string, password = ''): Promise<string> {
  const { code, stdout, stderr } = await run(`ctl ${line}`, password);
  expect({ line, code, stderr }).toEqual({ line, code: 0, stderr: '' });
  return stdout;
}

beforeAll(async () => {
  cluster = await startCluster({
    flags: ['--bcrypt-cost', '4', '--heartbeat-interval', '20', '--election-timeout', '200'],
  });
  await ctl("user add root:root's");
  await ctl('user add alice --interactive=false', "alice's\n");
  await ctl('role add jobs');
  await ctl('role grant-permission jobs readwrite jobs/ --prefix');
  await ctl('user grant-role alice jobs');
  expect(await ctl('user get alice --detail')).toBe(
    'User: alice\n\nRole jobs\nKV Read:\n\t[jobs/, jobs0) (prefix jobs/)\nKV Write:\n\t[jobs/, jobs0) (prefix jobs/)\n',
  );
  expect(await ctl('auth enable')).toBe('Authentication Enabled\n');
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster?.stop();
});

test('a client has the permissions of its user', async () => {
  const alice = clientOf('alice');
  await alice.put('jobs/1', 'one');
  expect((await alice.get('jobs/1'))?.text()).toBe('one');
  await expect(alice.put('vault', 'x')).rejects.toMatchObject({ code: 'PermissionDenied' });
  await expect(clientOf().get('jobs/1')).rejects.toMatchObject({ code: 'UserEmpty' });
  await expect(clientOf('alice', 'x').get('jobs/1')).rejects.toMatchObject({ code: 'AuthFailed' });
  await expect(alice.auth.users()).rejects.toMatchObject({ code: 'PermissionDenied' });
  expect(await clientOf('root').auth.users()).toEqual(['alice', 'root']);
});

test('tokens invalidated by a restart or a user change are renewed, and watches and leases continue', async () => {
  const alice = clientOf('alice');
  const lease = await alice.leases.hold(20);
  await alice.put('jobs/held', '1', { lease: lease.id });
  const seen: string[] = [];
  await alice.watch(
    'jobs/',
    { prefix: true },
    { events: ({ events }) => void seen.push(...events.map(({ kv }) => kv.text())) },
  ).created;
  await alice.put('jobs/2', 'before');
  await eventually('the first event', () => seen.includes('before'));
  await cluster.member(0).restart();
  await alice.put('jobs/2', 'after the restart');
  await eventually('an event after the restart', () => seen.includes('after the restart'));
  await clientOf('root').auth.addRole('another');
  await alice.put('jobs/2', 'after a change');
  await eventually('an event after the change', () => seen.includes('after a change'));
  const renewed = new Promise((resolve) => lease.once('renewed', resolve));
  await renewed;
  expect((await alice.get('jobs/held'))?.lease).toBe(lease.id);
});

test('a lease that is not renewed expires, although no user revokes it', async () => {
  const alice = clientOf('alice');
  const { id } = await alice.leases.grant(1);
  await alice.put('jobs/passing', '1', { lease: id });
  await eventually('its end', async () => (await alice.get('jobs/passing')) === undefined);
});

test('root takes backups, which are verified without a password', async () => {
  const directory = join(cluster.directory, 'backups');
  expect((await run(`backup save ${directory}`)).stderr).toContain('user name is empty');
  expect(await run(`backup save ${directory} --user root:root's`)).toMatchObject({ code: 0 });
  expect(await run(`backup verify ${directory} --user root:root's`)).toMatchObject({ code: 0 });
});
