// Live, Leases and Usage count what they leave out, and name things for what they are.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { BINARY } from '../support/binary.ts';
import { run } from '../support/process.ts';
import { browserTest, putMany, startMember } from './support/fixture.ts';

browserTest('Live counts what a pause hides, and what it no longer lists', async () => {
  const { client, open } = await startMember();
  const page = await open('#live/');
  await page.sees('No changes yet');
  await client.put('old/a', '');
  await page.sees('old/a', '.list');
  await page.click('Pause');
  await putMany(client, 27_000, (i) => `new/${i}`);
  await page.sees(/27,001 changes[^]*The newest 27,000 are hidden by the pause/);
  await page.click('Resume');
  await page.sees(/The oldest 7,001 are no longer listed[^]*new\/26999/);

  await page.click('Pause');
  await page.field('Key prefix').fill('other/');
  await page.click('Watch');
  await page.click('Stay paused', 'dialog');
  await expect.poll(() => page.field('Key prefix').inputValue()).toBe('');
  await page.sees('new/26999', '.list');
  expect(await page.asksBeforeReload()).toBe(true);
  await page.field('Key prefix').fill('other/');
  await page.click('Watch');
  await page.click('Discard', 'dialog');
  await page.sees('No changes yet');
  expect(await page.text('.list')).toBe('');
});

browserTest('Live continues its list after Back, and reports a gap', async () => {
  const { client, open } = await startMember();
  const page = await open('#live/');
  await page.sees('No changes yet');
  await client.put('first', '');
  await page.click('first');
  await page.sees('first', '.key-panel');
  await client.put('second', '');
  await page.tab.goBack();
  await page.sees(/second[^]*first/, '.list');

  await page.click('Health');
  await page.sees('Members');
  await client.put('lost', '');
  await client.compact((await client.put('lost', '')).revision);
  await client.put('third', '');
  await page.click('Live');
  await page.sees(/revisions? (was|were) compacted before being read[^]*third[^]*second/);
});

browserTest('Live reports a restore, and marks the changes that it undid', async () => {
  const { cluster, client, open } = await startMember();
  const { name, dataDir, peerUrl, clientUrl } = cluster.member(0);
  const binnacle = async (args: string[]) =>
    expect(await run(BINARY, args)).toMatchObject({ code: 0 });
  const file = join(cluster.directory, 'snapshot.db');
  const page = await open('#live/');
  await page.sees('No changes yet');
  for (const key of ['a', 'b']) await client.put(key, 'kept');
  await binnacle(['ctl', 'snapshot', 'save', file, `--endpoints=${clientUrl}`]);
  await client.delete('a');
  await client.put('c', 'lost');
  await page.sees('4 changes');

  await cluster.member(0).kill();
  rmSync(dataDir, { recursive: true });
  await binnacle([
    ...['util', 'snapshot', 'restore', file, `--data-dir=${dataDir}`, `--name=${name}`],
    ...[`--initial-cluster=${name}=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
  ]);
  cluster.member(0).start();
  await page.sees(/The cluster was restored.* 2 listed changes were undone/, '.state');
  await client.put('d', 'later');
  await page.sees('later', '.list');
  expect(await page.text('.state')).not.toContain('compacted');
  expect(await page.tab.locator('.undone .name').allInnerTexts()).toEqual(['c', 'a']);
});

browserTest('Leases tells locks from other keys, and follows a revocation', async () => {
  const { client, open } = await startMember();
  const grant = async () => (await client.leases.grant(600)).id;
  const enter = async (name: string, value = ''): Promise<bigint> => {
    const lease = await grant();
    await client.put(`${name}/${lease.toString(16)}`, value, { lease });
    return lease;
  };
  const [holder, waiter] = [await enter('zone'), await enter('zone')];
  await putMany(client, 60, (i) => `attached/${i}`, holder);
  await enter('zone/nested');
  for (const address of ['10.0.0.1', '10.0.0.2']) await enter('services', address);
  await Promise.all(Array.from({ length: 2_000 }, grant));

  const page = await open(`#leases/${holder.toString(16)}`);
  const card = (name: string) => `article:has(bdi:text-is("${name}"))`;
  const [first, second] = [holder, waiter].map((id) => `lease ${id.toString(16)}`);
  await page.sees(new RegExp(`${first} \\(holder\\)\\s+${second} \\(waiting\\)$`), card('zone/'));
  await page.sees(/\(holder\)$/, card('zone/nested/'));
  expect(await page.text(card('services/'))).not.toMatch(/waiting|holder/);

  await page.click('Revoke …', '.wanted');
  await page.sees(/61 keys will be deleted[^]*lock or election zone\/[^]*attached\/59/, 'dialog');
  await client.put('attached/late', '', { lease: holder });
  await page.click('Revoke', 'dialog');
  await page.sees(/0 keys were deleted[^]*have changed since the preview/, 'dialog');
  await page.click('Close', 'dialog');
  await page.click('Revoke …', '.wanted');
  await page.click('Revoke', 'dialog');
  await page.sees('62 keys were deleted.');
  await page.sees(`${second} (holder)`);
  await enter('zone');
  await client.leases.revoke(waiter);
  await page.misses(second!);
  await page.sees(/nested\/\w+ \(an older key[^]*lease \w+ \(waiting\)$/, card('zone/'));
});

browserTest('Usage finds the largest key, and every row can be opened', async () => {
  const { client, open } = await startMember();
  await putMany(client, 12_000, (i) => `flat/${10_000 + i}`);
  await client.put('flat/21999', Buffer.alloc(900_000));
  await client.put('plain', 'key');
  const { id: lease } = await client.leases.grant(600, { id: 2n ** 62n });
  await client.put('sized/in/a', '');
  for (let i = 0; i < 5; i++) await client.put('sized/in/b', Buffer.alloc(240), { lease });
  const page = await open('#usage/');
  await page.sees(/flat\/\s+1.4 MB/, '.table');
  await page.click('flat/', '.table');
  await page.sees(/^Prefix.*\s+21999\s+900 kB/, '.table');
  await page.click('all others', '.table');
  await page.sees(/after the 300 largest[^]*10299/);
  await page.misses('21999');
  await page.click('All keys');
  // The members count the first level, and the console the next.
  await page.sees(/sized\/in\/\s+324 B/, '.table');
  await page.go('#usage/sized%2F');
  await page.sees(/^Prefix.*\s+in\/\s+324 B/, '.table');
  await page.click('All keys');
  await page.click('keys without a slash', '.table');
  await page.sees(/^Prefix.*\s+plain\s+35 B.*\s*$/, '.table');
});

browserTest('Usage shows history that remains after all keys are deleted', async () => {
  const { client, open } = await startMember();
  await client.put('logs/a', Buffer.alloc(500_000));
  await client.delete('logs/a');
  const page = await open('#usage/');
  await page.sees(/logs\/\s+0 B\s+500 kB/, '.table');
});
