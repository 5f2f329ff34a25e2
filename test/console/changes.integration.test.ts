// A change applies to what is on the screen, and says how many keys it changed.
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { Route } from 'playwright-core';
import { expect } from 'vitest';
import { scratchDirectory } from '../support/paths.ts';
import { browserTest, putMany, startMember } from './support/fixture.ts';

browserTest('a write that the page has not shown is not deleted', async () => {
  const { client, open } = await startMember();
  await client.put('key', 'seen');
  const page = await open('#keys/key');
  await page.click('History');
  await client.put('key', 'second');
  await page.click('Value');
  await page.sees('second', '.value');

  // The page cannot refresh, as in the moment after another client's write.
  await page.tab.route('**/api/key?*', () => undefined);
  await client.put('key', 'unseen');
  await page.click('Delete …');
  await page.click('Delete', 'dialog');
  await page.sees('0 keys were deleted. 1 key not deleted: changed by another client', 'dialog');
  await page.sees(/^key\s+changed/, 'dialog .names');
  expect((await client.get('key'))?.text()).toBe('unseen');
});

browserTest(
  'a deletion that is denied halfway reports its count, and updates the tree',
  async () => {
    const { client, open } = await startMember();
    await putMany(client, 5_000, (i) => `app/${10_000 + i}`);
    await client.auth.addUser('root', 'r');
    await client.auth.grantRole('root', 'root');
    await client.auth.addUser('alice', 'a');
    await client.auth.addRole('app');
    await client.auth.grantPermission('app', 'read', '', { prefix: true });
    await client.auth.grantPermission('app', 'readwrite', 'app/10', { prefix: true });
    await client.auth.grantRole('alice', 'app');
    await client.auth.enable();
    const page = await open('', '--user=alice:a');
    await page.sees(/app\/\s+5,000\s+10000/);
    await page.tab.locator('.row[title="app/"] input').check();
    await page.click('Delete …');
    await page.click('Delete', 'dialog');
    await page.sees(/1,000 keys were deleted[^]*write permission on the key app\/11000/, 'dialog');
    await page.sees(/app\/\s+4,000\s+11000/, '[role=tree]');
  },
);

browserTest('a deletion that is stopped reports exactly what it has deleted', async () => {
  const { client, open } = await startMember();
  await putMany(client, 100_000, (i) => `app/${i}`);
  const page = await open();
  await page.tab.locator('.row[title="app/"] input').check();
  await page.click('Delete …');
  await page.click('Delete', 'dialog');
  await page.sees(/00 keys deleted …/, 'dialog');
  expect(await page.asksBeforeReload()).toBe(true);
  await page.click('Stop', 'dialog');
  await page.sees('Stopped.', 'dialog');
  const deleted = 100_000 - (await client.count('app/', { prefix: true }));
  expect(deleted).toBeLessThan(100_000);
  await page.sees(`Stopped. ${deleted.toLocaleString('en')} keys were deleted.`, 'dialog');
});

browserTest('after a conflict, both values are shown, and neither is lost unasked', async () => {
  const { client, open } = await startMember();
  await client.put('key', 'first');
  const page = await open('#keys/key');
  await page.click('Edit');
  await page.field('Value').fill('mine');
  await client.put('key', 'theirs');
  await page.sees(/The key key was changed[^]*at revision 3[^]*theirs/, '.conflict');
  await page.click('Cancel');
  await page.click('Keep editing');
  expect(await page.field('Value').inputValue()).toBe('mine');
  await page.click('Replace this value');
  await page.sees('1 key was saved.');
  expect((await client.get('key'))?.text()).toBe('mine');
});

browserTest('a key that was just looked up can be created, under a binary name', async () => {
  const { client, open } = await startMember();
  const name = 'id/\\x00\\xff';
  const page = await open();
  await page.search('Exact key', name);
  await page.sees('does not exist');
  await page.click('New key');
  await page.field('Key name').fill(name);
  await page.field('Encoding').selectOption('hex');
  await page.field('Value').fill('00 fe');
  await page.click('Save');
  await page.sees('00000000  00 fe', '.value');
  expect((await client.get(Buffer.from('id/\0\xff', 'latin1')))?.value).toEqual(Buffer.of(0, 0xfe));
  await page.click('Copy name');
  expect(await page.clipboard()).toBe(name);
  await page.click('Copy hex');
  expect(await page.clipboard()).toBe('00fe');
});

browserTest('the tree follows other clients, and keeps focus, selection and position', async () => {
  const { client, open } = await startMember();
  await putMany(client, 1_500, (i) => `m/${10_000 + i}`);
  const page = await open('#keys/m%2F11200');
  const row = page.tab.locator('.row[title="m/11200"]');
  await row.click();
  await page.tab.keyboard.press('Space');
  const place = await row.boundingBox();
  await putMany(client, 50, (i) => `m/11100-${i}`);
  await client.put('a', '');
  await client.put('m/11200-next', '');
  await page.sees('11200-next', '[role=tree]');
  await expect.poll(() => row.boundingBox()).toEqual(place);
  expect(await row.locator('input').isChecked()).toBe(true);
  await page.tab.keyboard.press('ArrowDown');
  await page.tab.keyboard.press('Enter');
  await page.sees('m/11200-next', '.key-panel h2');

  await page.click('Close');
  await page.search('Key prefix', 'none');
  await page.sees('No keys have this prefix');
  await page.click('Show all keys');
  await page.sees(/a\s+m\//, '[role=tree]');
});

browserTest('neither a double click nor a second new key gets past a question', async () => {
  const { client, open } = await startMember();
  await client.put('key', '{"a":1}');
  const page = await open('#keys/key');
  await page.click('Edit');
  await page.field('Value').fill('{"a":');
  // The warning moves the button, but not on every screen.
  for (const detail of [1, 2]) {
    await page.tab.locator('.editor .primary').dispatchEvent('click', { detail });
    await page.sees('Save anyway');
  }
  for (const name of ['first', 'second']) {
    await page.click('New key');
    await page.click('Discard', 'dialog');
    await expect.poll(() => page.field('Key name').inputValue()).toBe('');
    await page.field('Key name').fill(name);
  }
  await page.click('New key');
  await page.sees('Discard your changes?');
  expect((await client.get('key'))?.text()).toBe('{"a":1}');
});

browserTest(
  'a search stays in the prefix, and long names and edited files are handled',
  async () => {
    const { client, open } = await startMember();
    const long = `${'x'.repeat(20_000)}/`;
    for (const key of ['a/one', 'b/one', `${long}one`]) await client.put(key, '');
    const page = await open();
    for (const prefix of ['a/', long]) {
      await page.search('Key prefix', prefix);
      await page.search('Key contains', 'one');
      await page.sees('1 found in 1 key');
    }

    const file = join(scratchDirectory('import'), 'keys.ndjson');
    fs.writeFileSync(file, '{"key":"new","value":"previewed"}\n');
    await page.upload('Import …', file);
    await page.sees('1 new', 'dialog');
    fs.writeFileSync(file, '{"key":"new","value":"edited"}\n');
    fs.utimesSync(file, 1, 1);
    await page.click('Import', 'dialog');
    await page.sees('The file has changed', 'dialog');
    expect(await client.get('new')).toBeUndefined();
  },
);

browserTest(
  'a double click or a held key confirms nothing, and a save loses no input',
  async () => {
    const { client, open } = await startMember();
    await client.put('key', '{"a":1}');
    const page = await open('#keys/key');
    const saves: Route[] = [];
    await page.tab.route('**/api/put?*', (route) => void saves.push(route));
    await page.click('Edit');
    await page.field('Value').fill('{"a":');
    await page.click('Cancel');
    await page.tab.locator('dialog .danger').dispatchEvent('click', { detail: 2 });
    expect(await page.text('dialog')).toContain('Discard your changes?');
    await page.click('Keep editing');

    await page.tab.locator('.editor .primary').focus();
    for (let i = 0; i < 2; i++) {
      await page.tab.keyboard.down('Enter');
      await page.sees('Save anyway');
    }
    await page.tab.keyboard.up('Enter');
    await client.put('key', '{"a":2}');
    await page.tab.locator('.conflict button').dispatchEvent('click', { detail: 2 });
    expect(await page.field('Value').isEditable()).toBe(true);
    expect(saves).toEqual([]);

    await page.click('Replace this value');
    await expect.poll(() => saves.length).toBe(1);
    expect(await page.field('Value').isEditable()).toBe(false);
  },
);
