import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { whyPaused } from './paused.ts';

/** @param members the state that each reports; `down` closes the connection */
async function reasonFor(...members: string[]): Promise<string | undefined> {
  await using servers = new AsyncDisposableStack();
  const endpoints: string[] = [];
  for (const code of members) {
    const states = code === 'serving' ? [] : [{ code, detail: '' }];
    const server = createServer((_, response) => {
      if (code === 'down') response.destroy();
      else response.end(JSON.stringify({ states, stoppedPeers: [] }));
    });
    await once(servers.use(server).listen(0, '127.0.0.1'), 'listening');
    endpoints.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }
  return await whyPaused({ endpoints, tls: undefined }, undefined);
}

test('backups pause on a standby and after a step-down, although a member is down', async () => {
  expect(await reasonFor('down', 'standby-stalled')).toContain('is a standby');
  expect(await reasonFor('stepped-down', 'down')).toContain('has stepped down');
});

test('backups do not pause if a member serves, or if all are down', async () => {
  expect(await reasonFor('standby', 'serving')).toBeUndefined();
  expect(await reasonFor('down')).toBeUndefined();
});
