// Opens the console in the system's Chromium with Playwright, and names its controls as a user sees
// them.
import { existsSync } from 'node:fs';
import {
  chromium,
  type Browser,
  type BrowserContext,
  type Locator,
  type Page,
} from 'playwright-core';
import { expect } from 'vitest';

const CHROMIUM = '/usr/bin/chromium';
const TIMEOUT_MS = 30_000;

/** The reason to skip browser tests, or undefined if Chromium is installed. */
export const missingBrowser = existsSync(CHROMIUM)
  ? undefined
  : `${CHROMIUM} is not installed: apt-get install chromium`;

export const startBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath: CHROMIUM,
    // Keep all traffic on this machine.
    args: ['--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
  });

const exactly = (text: string): RegExp =>
  new RegExp(`^\\s*${text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')}\\s*$`);

export class ConsolePage {
  /** Playwright's page, for whatever this class has no word for. */
  readonly tab: Page;
  /** Exceptions and content security policy violations. */
  readonly complaints: string[] = [];
  /** Hosts that the page contacted. */
  readonly hosts = new Set<string>();

  private constructor(tab: Page) {
    this.tab = tab;
    tab.setDefaultTimeout(TIMEOUT_MS);
    tab.on('request', (request) => this.hosts.add(new URL(request.url()).host));
    tab.on('pageerror', (error) => this.complaints.push(String(error)));
    tab.on('console', (message) => {
      // Error responses from the console's own server are expected.
      if (!message.text().startsWith('Failed to load resource'))
        this.complaints.push(message.text());
    });
  }

  /** The tabs of one context share its connections. */
  static async open(browser: Browser | BrowserContext, url: string): Promise<ConsolePage> {
    const page = new ConsolePage(await browser.newPage());
    await page.tab.goto(url);
    return page;
  }

  /** The text of the first visible element that matches. */
  async text(selector = 'body'): Promise<string> {
    return (await this.tab.locator(selector).filter({ visible: true }).allInnerTexts())[0] ?? '';
  }

  async go(place: string): Promise<void> {
    await this.tab.evaluate(`location.hash = ${JSON.stringify(place)}`);
  }

  async search(mode: string, text: string): Promise<void> {
    await this.field('Search mode').selectOption({ label: mode });
    await this.field('Search').fill(text);
    await this.tab.keyboard.press('Enter');
  }

  clipboard(): Promise<string> {
    return this.tab.evaluate('navigator.clipboard.readText()');
  }

  asksBeforeReload(): Promise<boolean> {
    return this.tab.evaluate(`!dispatchEvent(new Event('beforeunload', { cancelable: true }))`);
  }

  /** Waits until the text is gone. */
  async misses(unwanted: string | RegExp, selector = 'body'): Promise<void> {
    await expect.poll(() => this.text(selector), { timeout: TIMEOUT_MS }).not.toMatch(unwanted);
  }

  /** Waits until the text is visible. */
  async sees(wanted: string | RegExp, selector = 'body'): Promise<void> {
    await expect.poll(() => this.text(selector), { timeout: TIMEOUT_MS }).toMatch(wanted);
  }

  /** Clicks the first visible button, link or tree row with this text or accessible name. */
  async click(text: string, within = 'body'): Promise<void> {
    const controls = this.tab.locator(within).locator(':is(button, a, .row):not(:disabled)');
    const hasText = exactly(text);
    await controls
      .filter({ hasText })
      .or(controls.and(this.tab.getByLabel(text, { exact: true })))
      .or(controls.locator('.name', { hasText }))
      .filter({ visible: true })
      .first()
      .click();
  }

  /** The input, text area or drop-down with this label. */
  field(label: string): Locator {
    const fields = this.tab.locator('input, textarea, select');
    return fields.and(this.tab.getByLabel(label, { exact: true })).filter({ visible: true });
  }

  /** Clicks a button that opens a file chooser, and selects this file. */
  async upload(text: string, file: string): Promise<void> {
    const [chooser] = await Promise.all([this.tab.waitForEvent('filechooser'), this.click(text)]);
    await chooser.setFiles(file);
  }
}
