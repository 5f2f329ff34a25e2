import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { CloudDestination } from '../backup/destinations/cloud-destination.ts';
import type { CloudService } from '../backup/destinations/cloud-service.ts';
import { realClock } from '../../foundation/platform/index.ts';
import { WatchedSource } from './watched-source.ts';

test('a destination is not silent while a large segment arrives slowly', async () => {
  let nowMs = 0;
  const clock = Object.assign(Object.create(realClock), { monotonicMs: () => nowMs });
  const body = new Readable({ read() {} });
  const unused = () => expect.unreachable('only a download is expected');
  const service: CloudService = {
    label: 'test',
    where: 'test',
    prefix: '',
    connect: async () => ({
      download: async () => ({ body, isRange: false }),
      list: unused,
      put: unused,
      startUpload: unused,
      sendPart: unused,
      remove: unused,
    }),
    failureOf: unused,
  };
  const watched = new WatchedSource(new CloudDestination(service), clock);
  const content = watched.destination.get('segment');
  for (const piece of ['a', 'b']) {
    nowMs += 20_000;
    expect(watched.silentMs).toBe(20_000);
    body.push(piece);
    await expect.poll(() => watched.silentMs, { timeout: 5_000 }).toBe(0);
  }
  body.push(null);
  expect(String(await content)).toBe('ab');
});
