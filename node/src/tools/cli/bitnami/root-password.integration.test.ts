// ETCD_ROOT_PASSWORD with real processes. A client tries to write anonymously from the start.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { cluster, PASSWORD, PUT } from './testing/cluster.ts';

const MAIN = join(import.meta.dirname, '../main.ts');

test.each(['ETCD_ROOT_PASSWORD', 'ETCD_ROOT_PASSWORD_FILE'])(
  '%s applies without the entry point too',
  async (name) => {
    const { start, logIn, directory } = await cluster(1);
    writeFileSync(join(directory, 'password'), 'secret\n');
    const value = name.endsWith('_FILE') ? 'password' : 'secret';
    const member = start(0, { [name]: value, BINNACLE_CALLED_AS: 'etcd' }, [MAIN]);
    expect(await member.firstWrite()).toBe('denied');
    await logIn(0);
    expect(member.log()).not.toMatch(/secret|unknown environment variable/);
  },
);

test.each(['/dev/null', 'missing'])('a password file %s stops the start', async (path) => {
  const { start } = await cluster(1);
  const member = start(0, { ETCD_ROOT_PASSWORD_FILE: path }, [MAIN]);
  expect(await member.firstWrite()).not.toBe('accepted');
  await expect.poll(member.log).toContain('cannot read ETCD_ROOT_PASSWORD_FILE');
});

test('a first start that is killed before each step never accepts an anonymous write', async () => {
  const { start, call, logIn } = await cluster(1);
  for (const step of ['authRoleAdd', 'authUserAdd', 'authUserGrantRole', 'authEnable'])
    expect(await start(0, { ...PASSWORD, KILL_AT_STEP: step }).firstWrite()).toBe('SIGKILL');
  const member = start(0, PASSWORD);
  expect(await member.firstWrite()).toBe('denied');
  expect((await call(0, 'kv/put', PUT, await logIn(0))).status).toBe(200);
  expect(member.log()).not.toContain('secret');

  await member.kill();
  expect(await start(0, { ETCD_ROOT_PASSWORD: 'other' }).firstWrite()).toBe('denied');
  await logIn(0);
});

test('three members never accept an anonymous write', async () => {
  const { start, logIn } = await cluster(3);
  const outcomes = await Promise.all([0, 1, 2].map((i) => start(i, PASSWORD).firstWrite()));
  expect(outcomes).toEqual(['denied', 'denied', 'denied']);
  await logIn(2);
});

test('another majority completes an interrupted setup', async () => {
  const { start } = await cluster(3);
  const first = [0, 1].map((i) => start(i, { ...PASSWORD, KILL_AT_STEP: 'authEnable' }));
  expect(await Promise.race(first.map((member) => member.firstWrite()))).toBe('SIGKILL');
  await Promise.all(first.map((member) => member.kill()));
  const outcomes = await Promise.all([1, 2].map((i) => start(i, PASSWORD).firstWrite()));
  expect(outcomes).toEqual(['denied', 'denied']);
});

test('a volume that was used without a password keeps its keys, and denies anonymous clients', async () => {
  const { start, call, logIn } = await cluster(1);
  const first = start(0, {});
  expect(await first.firstWrite()).toBe('accepted');
  await first.kill();
  expect(await start(0, { ...PASSWORD, KILL_AT_STEP: 'authEnable' }).firstWrite()).toBe('SIGKILL');
  expect(await start(0, PASSWORD).firstWrite()).toBe('denied');
  expect((await call(0, 'kv/range', PUT, await logIn(0))).text).toContain('"version":"1"');
});

test.each([
  ['another password', { password: 'other' }, 'authUserChangePassword'],
  ['no password', { options: { no_password: true } }, 'authUserAdd'],
])('a root user with %s gets the password if authentication is disabled', async (_, user, step) => {
  const { start, call, logIn } = await cluster(1);
  const first = start(0, {});
  await first.ready();
  for (const name of ['root', 'admin']) {
    expect((await call(0, 'auth/user/add', { name, ...user })).status).toBe(200);
    expect((await call(0, 'auth/user/grant', { user: name, role: 'root' })).status).toBe(200);
  }
  await first.kill();
  expect(await start(0, { ...PASSWORD, KILL_AT_STEP: step }).firstWrite()).toBe('SIGKILL');
  const member = start(0, PASSWORD);
  expect(await member.firstWrite()).toBe('denied');
  await logIn(0);
  expect((await call(0, 'auth/authenticate', { name: 'root', password: 'other' })).status).toBe(
    400,
  );
  expect(member.log()).toMatch(/other users have the root role.*"admin"/);
});

test('new members that say `existing` never accept an anonymous write', async () => {
  const { start, call, logIn } = await cluster(3);
  const first = start(0, PASSWORD);
  await expect.poll(first.log).toContain('listening for peers');
  const existing = { ...PASSWORD, ETCD_INITIAL_CLUSTER_STATE: 'existing' };
  const members = [first, start(1, existing), start(2, existing)];
  const outcomes = await Promise.all(members.map((member) => member.firstWrite()));
  expect(outcomes).toEqual(['denied', 'denied', 'denied']);
  expect((await call(0, 'kv/range', PUT, await logIn(0))).text).not.toContain('kvs');
});

test('one member with the password enables authentication in a cluster in use', async () => {
  const { start } = await cluster(3);
  await Promise.all([0, 1].map((i) => start(i, {}).firstWrite()));
  expect(await start(2, PASSWORD).firstWrite()).toBe('denied');
});

test('`auth disable` is rejected until the password is removed', async () => {
  const { start, call, logIn } = await cluster(1);
  const first = start(0, PASSWORD);
  await first.ready();
  expect((await call(0, 'auth/disable', {}, await logIn(0))).text).toContain('ETCD_ROOT_PASSWORD');
  expect(await first.firstWrite()).toBe('denied');
  await first.kill();

  const second = start(0, {});
  expect(await second.firstWrite()).toBe('denied');
  expect((await call(0, 'auth/disable', {}, await logIn(0))).status).toBe(200);
  expect(await second.firstWrite()).toBe('accepted');
  await second.kill();
  expect(await start(0, PASSWORD).firstWrite()).toBe('denied');
});

test('a member undoes `auth disable` on a peer, and serves nobody meanwhile', async () => {
  const { start, call, logIn } = await cluster(2);
  // The expensive hash keeps authentication disabled for long enough to observe it.
  const member = start(0, { ...PASSWORD, ETCD_BCRYPT_COST: '13' });
  await Promise.all([member.ready(), start(1, {}).ready()]);
  for (let round = 0; round < 2; round++) {
    expect((await call(1, 'auth/disable', {}, await logIn(1))).status).toBe(200);
    await expect
      .poll(async () => (await call(0, 'kv/range', { ...PUT, serializable: true })).text)
      .toContain('authentication is disabled');
    expect(await member.firstWrite()).toBe('denied');
  }
});
