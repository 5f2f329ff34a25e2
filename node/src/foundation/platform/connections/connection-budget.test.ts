import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../base/logger.ts';
import { ConnectionBudget, type PortKind } from './connection-budget.ts';
import type { Activity } from './victims.ts';

const LIMIT = 1000;
const ACTIVITIES = ['unused', 'idle', 'busy'] as const;

class FakeSocket extends Socket {
  override remoteAddress = '';
  isOpen = true;

  override destroy(): this {
    this.isOpen = false;
    this.emit('close');
    return this;
  }
}

function setUp() {
  const state = { limit: LIMIT };
  const budget = new ConnectionBudget(() => state.limit);
  /** A `*` in the host makes each connection come from its own address. */
  const open = (count: number, host: string, activity: Activity, port: PortKind = 'client') =>
    Array.from({ length: count }, (_, i) => {
      const socket = new FakeSocket();
      socket.remoteAddress = host.replace('*', `${i}`);
      const accepted = { port, logger: SILENT_LOGGER, activity: () => activity };
      budget.accept(socket, accepted);
      if (budget.size > state.limit) throw new Error('the limit is exceeded');
      return socket;
    });
  return { budget, state, open };
}

const countOpen = (sockets: readonly FakeSocket[]): number =>
  sockets.filter(({ isOpen }) => isOpen).length;

test.each(ACTIVITIES)('a leak of %s connections spares earlier ones of its address', (activity) => {
  const { open } = setUp();
  const earlier = ACTIVITIES.flatMap((one) => open(30, 'nat', one));
  open(2 * LIMIT, 'nat', activity);
  expect(countOpen(earlier)).toBe(90);
});

test.each(ACTIVITIES)(
  'a leak of %s connections spares later ones of other addresses',
  (activity) => {
    const { open } = setUp();
    open(300, 'early*', 'busy');
    open(LIMIT, 'leak', activity);
    const later = ACTIVITIES.flatMap((one) => open(20, `${one}*`, one));
    open(LIMIT, 'leak', activity);
    expect(countOpen(later)).toBe(60);
  },
);

test.each(['unused', 'idle'] as const)(
  'a leak of %s connections spares later watches',
  (activity) => {
    const { open } = setUp();
    open(LIMIT, 'nat', activity);
    const watches = open(600, 'nat', 'busy');
    open(LIMIT, 'nat', activity);
    expect(countOpen(watches)).toBe(600);
  },
);

test.each(['nat', 'host*'])('too many busy clients of %s replace only the newest', (host) => {
  const { open } = setUp();
  const all = open(2 * LIMIT, host, 'busy');
  expect(countOpen(all.slice(0, LIMIT - 40))).toBe(LIMIT - 40);
  expect(countOpen(all.slice(-30))).toBe(30);
});

test.each(['metrics', 'peer'] as const)('the %s port gets its share, and no more', (port) => {
  const { open } = setUp();
  const clients = open(LIMIT, 'host', 'busy');
  const own = open(30, 'host', 'idle', port);
  open(LIMIT, 'host', 'busy');
  expect(countOpen(own)).toBe(30);
  open(2 * LIMIT, 'host', 'unused', port);
  expect(countOpen(own)).toBe(30);
  expect(countOpen(clients)).toBeGreaterThan(port === 'peer' ? 700 : 900);
});

test('connections to peers and a lowered limit make room too', () => {
  const { budget, state, open } = setUp();
  const clients = open(LIMIT, 'host', 'busy');
  state.limit = 500;
  for (let i = 0; i < 100; i++) budget.dialed(new FakeSocket());
  expect(countOpen(clients)).toBe(400);
});
