import { beforeEach, expect, test } from 'vitest';
import { ClusterVersionSetRequest } from '../../foundation/wire/gen/membership.ts';
import { DowngradeAction, DowngradeRequest } from '../../foundation/wire/gen/rpc.ts';
import { handleDowngrade } from './downgrade.ts';
import { FakeMember } from './testing/fake-member.ts';

const { VALIDATE, ENABLE, CANCEL } = DowngradeAction;
let fake: FakeMember;

beforeEach(async () => {
  fake = await FakeMember.start();
  await fake.api.propose({ clusterVersionSet: ClusterVersionSetRequest.create({ ver: '3.7.0' }) });
});

const ask = (action: number, version = ''): Promise<unknown> =>
  handleDowngrade(fake.api, DowngradeRequest.create({ action, version }));

test('a cluster can downgrade to the previous minor version, with any patch level', async () => {
  for (const version of ['3.6', '3.6.0', '3.6.17', '3.6.0-rc.1'])
    expect(await ask(VALIDATE, version)).toMatchObject({ version: '3.7' });
  expect(fake.api.membership.downgrade.enabled).toBe(false);
});

test.each([
  ['3.5', 'InvalidDowngradeTargetVersion'],
  ['3.7.0', 'InvalidDowngradeTargetVersion'],
  ['', 'WrongDowngradeVersionFormat'],
  ['three', 'WrongDowngradeVersionFormat'],
])('a downgrade to %j is rejected', async (version, code) => {
  await expect(ask(VALIDATE, version)).rejects.toMatchObject({ code });
  await expect(ask(ENABLE, version)).rejects.toMatchObject({ code });
});

test('only one downgrade can be in progress until it is canceled', async () => {
  await ask(ENABLE, '3.6');
  expect(fake.api.membership.downgrade).toEqual({ enabled: true, targetVersion: '3.6.0' });
  await expect(ask(ENABLE, '3.6')).rejects.toMatchObject({ code: 'DowngradeInProcess' });
  await ask(CANCEL);
  expect(fake.api.membership.downgrade.enabled).toBe(false);
  expect(await ask(CANCEL)).toMatchObject({ version: '3.7' });
});
