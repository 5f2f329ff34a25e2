// What the console says about a key's past, and how it restores it.
import { expect } from 'vitest';
import { browserTest, startMember } from './support/fixture.ts';

browserTest('a deleted key is found and restored, also from before a compaction', async () => {
  const { client, open } = await startMember();
  for (const value of ['first', 'second']) await client.put('gone', value);
  await client.delete('gone');
  const page = await open();
  await page.search('Exact key', 'gone');
  await page.click('Show earlier versions');
  await page.sees(/deleted[^]*6 B[^]*5 B[^]*There are no earlier versions/, '.history');
  await page.click('Restore this version');
  await page.click('Restore', 'dialog');
  await page.sees('1 key was restored.');
  await page.sees('second', '.value');
  await page.sees('gone', '[role=tree]');

  await client.compact((await client.put('other', '')).revision);
  await client.delete('gone');
  await page.click('Show earlier versions');
  await page.sees(/deleted[^]*6 B[^]*before revision 6 have been compacted/, '.history');
  await page.click('Restore this version');
  await page.click('Restore', 'dialog');
  await expect.poll(async () => (await client.get('gone'))?.text()).toBe('second');
});

browserTest('a deleted key returns with its lease, or without it only on request', async () => {
  const { client, open } = await startMember();
  const { id } = await client.leases.grant(600);
  await client.put('held', 'mine', { lease: id });
  await client.delete('held');
  const page = await open('#keys/held');
  await page.click('Show earlier versions');
  await page.click('Restore this version');
  await page.sees('will be attached to the original lease', 'dialog');
  await page.click('Restore', 'dialog');
  await expect.poll(async () => (await client.get('held'))?.lease).toBe(id);

  await page.sees('mine', '.value.text');
  await client.leases.revoke(id);
  await page.click('Show earlier versions');
  await page.click('Restore this version');
  await page.sees('the lease no longer exists', 'dialog');
  expect(await page.tab.locator('dialog .primary').isDisabled()).toBe(true);
  await page.tab.locator('dialog input').check();
  await page.click('Restore', 'dialog');
  await expect.poll(async () => (await client.get('held'))?.lease).toBe(0n);
});

browserTest('versions that differ in any byte are not called unchanged', async () => {
  const { client, open } = await startMember();
  const binary = (last: number) => Buffer.concat([Buffer.alloc(70_000, 0xff), Buffer.of(last)]);
  const pairs = [
    [binary(1), binary(2), /\+00011170 {2}02/],
    ['{"a":1}', '{"a": 1}', /only in white space[^]*\+\{"a": 1\}/],
    ['[0.12345678901234567891]', '[0.12345678901234567892]', /\+ +0.12345678901234567892/],
    ['same', 'same', /The value is unchanged/],
  ] as const;
  const page = await open();
  for (const [index, [before, after, shown]] of pairs.entries()) {
    for (const value of [before, after]) await client.put(`${index}`, value);
    await page.go(`#keys/${index}`);
    await page.sees(new RegExp(`^${index}$`), '.key-panel h2');
    await page.click('History');
    await page.sees(shown, '.difference');
  }
});

browserTest('a Kubernetes object that is shown as hex says why', async () => {
  const { client, open } = await startMember();
  const objects = {
    'is encrypted with aescbc and the key key1': 'k8s:enc:aescbc:v1:key1:\xfe\x01',
    'truncated or damaged': 'k8s\0\x0a\x09\x0a\x02v1\x12\x03Pod\x12\x40ab',
    'does not know this type': 'k8s\0\x0a\x0c\x0a\x05x/v99\x12\x03New',
  };
  const page = await open('#keys/object');
  for (const [reason, value] of Object.entries(objects)) {
    await client.put('object', Buffer.from(value, 'latin1'));
    await page.sees(reason, '.key-panel');
  }
});

browserTest('any two versions are compared, and an old one is read whole', async () => {
  const { client, open } = await startMember();
  const filler = 'same\n'.repeat(20);
  for (const end of ['one', 'two', 'three']) await client.put('key', `top\n${filler}${end}`);
  const page = await open('#keys/key');
  await page.click('History');
  await page.sees(/-two\s+\+three/, '.difference');
  await page.field('Compare with').selectOption('compared with 2');
  await page.sees(/-one\s+\+three/, '.difference');
  await page.click('3');
  await page.field('Compare with').selectOption('compared with 4 (current)');
  await page.sees(/-three\s+\+two/, '.difference');
  await page.click('Whole value');
  await page.sees(/^top[^]*two$/, '.difference .value');
  await page.click('Copy', '.difference');
  expect(await page.clipboard()).toBe(`top\n${filler}two`);
});

browserTest('a search for the name of a deleted key leads to its history', async () => {
  const { client, open } = await startMember();
  await client.put('app/gone', 'last words');
  await client.delete('app/gone');
  const page = await open();
  await page.search('Key contains', 'app/never');
  await page.sees('No matches');
  await page.search('Key contains', 'app/gone');
  await page.sees('app/gone was deleted at revision 3');
  expect(await page.text()).not.toContain('No matches');
  await page.click('Show its history');
  await page.sees('last words', '.difference');
});
