// Drives the console in Chromium: each tab with data, without data, and without permissions.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { Client, op } from '../../node/src/foundation/client/index.ts';
import { TestServer } from '../../node/src/tools/testing/index.ts';
import { ConsolePage, missingBrowser, startBrowser } from './support/browser.ts';
import { ConsoleProcess } from './support/console.ts';

if (missingBrowser !== undefined) console.warn(`skipped: ${missingBrowser}`);

const SCRIPT = '<img src=x onerror="document.title=1">';

describe.skipIf(missingBrowser !== undefined)('console', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startBrowser();
  });
  afterAll(() => browser.close());

  describe('with data', () => {
    let server: TestServer;
    let client: Client;
    let console: ConsoleProcess;
    let page: ConsolePage;
    beforeAll(async () => {
      server = await TestServer.start();
      client = new Client({ endpoints: [server.endpoint] });
      for (const value of ['hello', 'good day']) await client.put('greeting', value);
      await client.put('config/shop', '{"replicas":3,"id":12345678901234567890}');
      for (let i = 0; i < 30; i++) await client.put(`jobs/${i % 3}/${i}`, `job ${i}`);
      await client.put(`${SCRIPT}/x`, SCRIPT);
      const { id } = await client.leases.grant(600);
      await client.put(`locks/deploy/${id.toString(16)}`, '', { lease: id });
      console = await ConsoleProcess.start([server.endpoint], '--write');
      page = await ConsolePage.open(browser, console.url);
    });
    afterAll(async () => {
      await page.tab.close();
      await console.stop();
      client.close();
      await server.stop();
    });

    test('shows keys as a tree, and searches key names and values', async () => {
      await page.sees(/jobs\/\s+30/);
      await page.click('jobs/');
      await page.click('1/');
      await page.sees('10');
      await page.tab.keyboard.press('/');
      await page.tab.keyboard.insertText('OBS/2/2');
      await page.tab.keyboard.press('Enter');
      await page.sees('No matches in 34 keys');
      await page.field('Search').fill('obs/2/2');
      await page.tab.keyboard.press('Enter');
      await page.sees('5 found');
      await page.click('Health');
      await page.click('Keys');
      await page.sees('5 found');
      await page.click('Back to the tree');
    });

    test('shows a key in each format and its history, and restores an older version', async () => {
      await page.click('config/');
      await page.click('shop');
      await page.sees('"id": 12345678901234567890', '.value');
      await page.click('YAML');
      await page.sees('id: 12345678901234567890', '.value');
      await page.click('Hex');
      await page.sees('7b 22 72', '.value');
      await page.click('greeting');
      await page.sees('good day', '.value');
      await page.click('History');
      await page.sees(/-hello\s+\+good day/);
      await page.click('2');
      await page.click('Restore this version');
      await page.click('Restore', 'dialog');
      await expect.poll(async () => (await client.get('greeting'))?.text()).toBe('hello');
      await page.sees('hello', '.value');
    });

    test('saves an edit only if the key has not changed', async () => {
      await page.click('Edit');
      await page.field('Value').fill('first');
      await page.click('Save');
      await page.sees(/first/, '.value');
      await page.click('Edit');
      await page.sees('Save', '.editor');
      await client.put('greeting', 'by somebody else');
      await page.sees('was changed in the meantime');
      await page.field('Value').fill('mine');
      await page.click('Save');
      await page.sees('Nothing was saved');
      expect((await client.get('greeting'))?.text()).toBe('by somebody else');
      await page.click('Cancel');
      await page.click('Discard');
    });

    test('edits bytes as hex and Base64, and rejects invalid input', async () => {
      await client.put('token', Uint8Array.of(0, 0xff, 0x10));
      await page.go('#keys/token');
      await page.sees('00 ff 10', '.value');
      await page.click('Edit');
      await page.field('Value').fill('00 ff 1');
      await page.click('Save');
      await page.sees('Each byte needs two hex digits');
      await page.field('Value').fill('00 ff 11 AB');
      await page.field('Encoding').selectOption({ label: 'Text' });
      await page.sees('not valid UTF-8 text');
      await page.field('Encoding').selectOption({ label: 'Base64' });
      await expect.poll(() => page.field('Value').inputValue()).toBe('AP8Rqw==');
      await page.field('Value').fill('AP8RrA==');
      await page.click('Save');
      await page.sees('00 ff 11 ac', '.value');
      expect((await client.get('token'))?.value).toEqual(Buffer.of(0, 0xff, 0x11, 0xac));
    });

    test('saves a binary edit only if the key has not changed', async () => {
      await page.click('Edit');
      await page.field('Value').fill('01');
      await client.put('token', Uint8Array.of(0xfe));
      await page.sees('was changed in the meantime');
      await page.click('Save');
      await page.sees('Nothing was saved');
      expect((await client.get('token'))?.value).toEqual(Buffer.of(0xfe));
      await page.click('Cancel');
      await page.click('Discard');
    });

    test('does not edit Kubernetes objects', async () => {
      await client.put('pod', 'k8s\0\x0a\x09\x0a\x02v1\x12\x03Pod');
      await page.go('#keys/pod');
      await page.sees('v1 Pod');
      await page.click('Edit');
      await page.sees('Kubernetes objects cannot be edited here');
      await page.sees('kubectl edit');
    });

    test('previews and deletes the selection, except keys written after the preview', async () => {
      await page.tab.locator('.row[title="jobs/"] input').dispatchEvent('click');
      await page.click('Delete …', '.selection');
      await page.sees('30 keys will be deleted');
      await client.put('jobs/0/0', 'written since');
      await page.click('Delete', 'dialog');
      await page.sees('29 keys were deleted. 1 key not deleted');
      await page.click('Close', 'dialog');
      expect((await client.range('jobs/', { prefix: true })).kvs.map((kv) => kv.text())).toEqual([
        'written since',
      ]);
      await page.click('Clear');
      expect(await page.tab.locator('.row input:checked').count()).toBe(0);
    });

    test('shows usage, live changes, locks and health', async () => {
      await page.click('Usage');
      await page.sees(/config\/\s+78 B/);
      expect(await page.tab.locator('nav [aria-current]').allInnerTexts()).toEqual(['Usage']);
      await page.click('Live');
      await page.sees('No changes yet');
      await client.put('now', 'there');
      await page.sees(/put\s+now\s+there/);
      await page.click('Leases');
      await page.sees(/locks\/deploy\/\s+lease \w+ \(holder\)/);
      const { id } = await client.leases.grant(600);
      const names = [1, 2, 3, 4, 5].map(
        (i) => `sessions/${'of somebody with a long name/'.repeat(2)}${i}`,
      );
      for (const name of names) await client.put(name, '', { lease: id });
      await page.click('Keys');
      await page.click('Leases');
      await page.sees('5 keys');
      const first = `document.querySelector('.lease .keys button')`;
      expect(await page.tab.evaluate(`${first}.scrollWidth <= ${first}.clientWidth`)).toBe(true);
      await page.click('Health');
      await page.sees('there is only one voting member');
    });

    test('reveals the open key in the tree, beyond the first page of a folder', async () => {
      for (let i = 0; i < 2_500; i += 100) {
        const puts = Array.from({ length: 100 }, (_, k) => op.put(`wide/a/${10_000 + i + k}`, ''));
        await client
          .txn()
          .thenDo(...puts)
          .commit();
      }
      const other = await ConsolePage.open(browser, `${console.url}#keys/wide%2Fa%2F12400`);
      await other.sees('12400', '.row[aria-selected=true]');
      await other.go('#keys/config%2Fshop');
      await other.sees('shop', '.row[aria-selected=true]');
      expect(other.complaints).toEqual([]);
      await other.tab.close();
      await client.delete('wide/', { prefix: true });
    });

    test('asks before it discards an edit, and keeps labels readable on hover', async () => {
      await page.go('#keys/greeting');
      await page.sees('by somebody else', '.value');
      await page.click('Edit');
      await page.field('Value').fill('unsaved');
      for (const selector of ['.search .primary', '.editor .primary']) {
        const background = `getComputedStyle(document.querySelector('${selector}')).backgroundColor`;
        const before = await page.tab.evaluate(background);
        await page.tab.hover(selector);
        expect(await page.tab.evaluate(background)).toBe(before);
      }
      const waysOut = [
        () => page.tab.keyboard.press('Escape'),
        () => page.click('History'),
        () => page.click('Live'),
      ];
      for (const leave of waysOut) {
        await leave();
        await page.click('Keep editing');
        expect(await page.field('Value').inputValue()).toBe('unsaved');
      }
      await page.click('Live');
      await page.click('Discard');
      await page.sees(/put\s+now\s+there/);
    });

    test('previews an import: warns of expired leases, and rejects what would fail', async () => {
      const directory = mkdtempSync(join(tmpdir(), 'binnacle-import-'));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      const file = join(directory, 'keys.ndjson');
      const choose = (...items: object[]): Promise<void> => {
        writeFileSync(file, items.map((item) => `${JSON.stringify(item)}\n`).join(''));
        return page.upload('Import …', file);
      };
      await page.click('Keys');
      const large = { key: 'in/large', value: 'x'.repeat(3_000_000) };
      await choose({ key: 'in/a', value: '1' }, large);
      await page.sees('Line 2 of the file is too large', 'dialog[open]');
      await page.click('Close', 'dialog');
      // The error arrives although most of the upload is still unread.
      await choose({ key: 'in/a' }, large, large, large);
      await page.sees('Line 1 of the file has no "value"', 'dialog[open]');
      await page.click('Close', 'dialog');
      await choose({ key: 'in/a', value: '1' }, { key: 'in/lock', value: '', lease: 'abc' });
      await page.sees('1 key will be skipped: the lease no longer exists', 'dialog[open]');
      await page.click('Import', 'dialog');
      await page.sees('in/', '.browser');
      await page.sees(
        '1 key was written. 1 key not written: the lease no longer exists.',
        'dialog',
      );
      await page.click('Close', 'dialog');
      expect((await client.range('in/', { prefix: true })).count).toBe(1);
    });

    test('renders user data as text, and contacts only its own server', async () => {
      await page.click('Keys');
      await page.sees(SCRIPT);
      await page.click(`${SCRIPT}/`);
      await page.click('x');
      await page.sees(SCRIPT, '.value');
      expect(await page.tab.title()).toContain('Binnacle');
      expect(await page.tab.locator('img').count()).toBe(0);
      expect([...page.hosts]).toEqual([new URL(console.url).host]);
      expect(page.complaints).toEqual([]);
    });
  });

  test('every tab has an empty state', async () => {
    await using server = await TestServer.start();
    const console = await ConsoleProcess.start([server.endpoint]);
    const phone = { viewport: { width: 400, height: 700 }, colorScheme: 'dark' } as const;
    const page = await ConsolePage.open(await browser.newContext(phone), console.url);
    await page.sees('There are no keys yet');
    await page.click('Usage');
    await page.sees('There are no keys here');
    await page.click('Live');
    await page.sees('No changes yet');
    await page.click('Leases');
    await page.sees('There are no leases');
    await page.sees('no active locks');
    await page.click('Health');
    await page.sees('No backup job');
    await page.go('#keys/missing');
    await page.sees('The key does not exist');
    await page.tab.close();
    await console.stop();
  });
});
