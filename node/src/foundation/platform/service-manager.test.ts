import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { SILENT_LOGGER } from '../base/index.ts';
import { feedWatchdog, notifyServiceManager } from './service-manager.ts';
import { NotifySocket } from './testing/notify-socket.ts';

beforeEach(({ skip }) => skip(process.platform !== 'linux', 'only Linux has systemd'));

const directory = mkdtempSync(join(tmpdir(), 'binnacle-notify-'));
afterAll(() => rmSync(directory, { recursive: true }));

// The longest socket path: 108 bytes including the terminator.
const longPath = join(directory, 'n'.repeat(Math.max(1, 107 - Buffer.byteLength(directory) - 1)));

/** The errors that are logged while the state is sent. */
async function errorsOf(environment: Record<string, string>): Promise<unknown[]> {
  const errors: unknown[] = [];
  const logger = { ...SILENT_LOGGER, error: (...line: unknown[]) => errors.push(line) };
  await notifyServiceManager('READY=1', logger, environment);
  return errors;
}

test.each([join(directory, 'notify'), longPath, `@binnacle-test-${process.pid}`])(
  'the socket %s gets the state, whole',
  async (name) => {
    using socket = new NotifySocket(name);
    expect(await errorsOf({ NOTIFY_SOCKET: name })).toEqual([]);
    await notifyServiceManager('STOPPING=1', SILENT_LOGGER, { NOTIFY_SOCKET: name });
    expect(socket.received()).toEqual(['READY=1', 'STOPPING=1']);
  },
);

test('does nothing without a service manager', async () => {
  expect(await errorsOf({})).toEqual([]);
  expect(await errorsOf({ NOTIFY_SOCKET: '' })).toEqual([]);
});

test.each([join(directory, 'none'), `@binnacle-none-${process.pid}`, `${longPath}n`])(
  'the socket %s, which nobody has, is named in the log',
  async (name) => {
    expect(await errorsOf({ NOTIFY_SOCKET: name })).toEqual([
      [expect.stringContaining('$NOTIFY_SOCKET'), { 'notify-socket': name, state: 'READY=1' }],
    ]);
  },
);

test('sends periodic keep-alives to a unit with a watchdog', async () => {
  const name = join(directory, 'watchdog');
  using socket = new NotifySocket(name);
  const watched = { NOTIFY_SOCKET: name, WATCHDOG_USEC: '20000', WATCHDOG_PID: `${process.pid}` };
  const timer = feedWatchdog(watched);
  const heard: string[] = [];
  await vi.waitFor(() => {
    heard.push(...socket.received());
    expect(heard.length).toBeGreaterThan(2);
  });
  clearInterval(timer);
  expect(new Set(heard)).toEqual(new Set(['WATCHDOG=1']));
});

test.each([
  {},
  { NOTIFY_SOCKET: '/run/notify' },
  { NOTIFY_SOCKET: '/run/notify', WATCHDOG_USEC: '20000', WATCHDOG_PID: '1' },
])('nobody is told who does not watch this process: %j', (environment) => {
  expect(feedWatchdog(environment)).toBeUndefined();
});
