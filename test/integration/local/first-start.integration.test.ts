// A program without credentials is already retrying a write when a local cluster starts.
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Client, optionsFromDirectory } from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { createProject, type Project } from './project.ts';

const clients = { shop: { permissions: [{ prefix: '/shop/', access: 'readwrite' }] } };

/** @returns the HTTP statuses of the writes */
async function startWhileWriting(project: Project): Promise<number[]> {
  const url = `${project.endpoints[0]!.replace('https', 'http')}/v3/kv/put`;
  const request = { method: 'POST', body: JSON.stringify({ key: btoa('/shop/price') }) };
  const statuses = new Set<number>();
  const started = project.binnacle('up', '--detach');
  for (let isUp = false; !isUp;) {
    isUp = await Promise.race([started.then(() => true), sleep(5).then(() => false)]);
    const response = await fetch(url, request).catch(() => undefined);
    await response?.text();
    if (response !== undefined) statuses.add(response.status);
  }
  expect(await started).toMatchObject({ code: 0 });
  return [...statuses];
}

test('with declared clients, a new cluster accepts no write, nor does one without its data', async () => {
  await using project = await createProject(1, { tls: { mode: 'plain' }, clients });
  for (const isLost of [false, true]) {
    if (isLost) {
      await project.binnacle('stop');
      for (const name of ['members', 'state.json'])
        rmSync(project.path(`.binnacle/${name}`), { recursive: true });
    }
    const statuses = await startWhileWriting(project);
    expect(statuses).toContain(400);
    expect(statuses).not.toContain(200);
    using shop = new Client(optionsFromDirectory(project.path('.binnacle/clients/shop')));
    expect((await shop.put('/shop/price', '1', { prevKv: true })).prevKv).toBeUndefined();
  }
});
