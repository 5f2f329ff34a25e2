// A user with limited permissions reaches what they can read, and learns what they lack elsewhere.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { scratchDirectory } from '../support/paths.ts';
import { browserTest, startMember } from './support/fixture.ts';

/** Alice may read app/, and write only app/own. */
async function startWithAlice() {
  const { client, open } = await startMember();
  const grant = async (...keys: string[]): Promise<string> => {
    const { id: lease } = await client.leases.grant(600);
    for (const key of keys) await client.put(key.replace('ID', lease.toString(16)), '', { lease });
    return lease.toString(16);
  };
  await client.put('app/a', 'mine');
  await client.put('secret', 'not mine');
  const leases = { lock: await grant('app/lock/ID'), shared: await grant('app/b', 'other/b') };
  await grant('other/c');
  await client.auth.addUser('root', 'r');
  await client.auth.grantRole('root', 'root');
  await client.auth.addUser('alice', 'a');
  await client.auth.addRole('app');
  await client.auth.grantPermission('app', 'read', 'app/', { prefix: true });
  await client.auth.grantPermission('app', 'write', 'app/own');
  await client.auth.grantRole('alice', 'app');
  await client.auth.enable();
  return { open, leases, page: await open('', '--user=alice:a') };
}

browserTest('every page leads to the prefix that the user can read', async () => {
  const { open, leases, page } = await startWithAlice();
  const ends = { Keys: /app\/a/, Usage: /3 keys read/, Live: /No changes yet/ };
  for (const [area, end] of Object.entries(ends)) {
    await page.click(area);
    await page.sees('User alice does not have read permission on all keys.');
    await page.click('app/');
    await page.sees(end);
  }
  await page.click('Leases');
  await page.sees(`lease ${leases.lock} (holder)`);
  await page.sees(/2 leases.*Only leases with keys that you can read/, '.state');
  await page.sees(new RegExp(`${leases.shared}.*1 key\\s+app/b`, 's'), '.list');
  await page.click('Keys');
  await page.search('Value contains', 'mine');
  await page.click('In app/ ✕');
  await page.sees('1 found in 3 keys that you can read');
  await page.click('Health');
  await page.sees('Members');

  const anonymous = await open('#health/');
  await anonymous.sees('is up, but the cluster cannot be checked without a valid login');
});

browserTest('a denial names the permission, and the key or prefix', async () => {
  const { leases, page } = await startWithAlice();
  await page.go('#usage/other%2F');
  await page.sees('read permission on the prefix other/.');
  await page.go('#keys/secret');
  await page.sees('read permission on the key secret.', '.key-panel');
  await page.go('#keys/app%2Fa');
  await page.click('Edit');
  await page.click('Save');
  await page.sees('write permission on the key app/a.', '.editor');

  const file = join(scratchDirectory('import'), 'keys.ndjson');
  const imports = { 'app/new': 'write', 'other/new': 'read' };
  for (const [denied, access] of Object.entries(imports)) {
    const items = [
      { key: 'app/a', value: 'mine' },
      { key: 'app/own', value: '' },
      { key: denied, value: '' },
    ];
    writeFileSync(file, items.map((item) => JSON.stringify(item)).join('\n'));
    await page.upload('Import …', file);
    await page.sees(`${access} permission on the key ${denied}.`, 'dialog');
    await page.click('Close', 'dialog');
  }

  await page.go(`#leases/${leases.lock}`);
  await page.click('Revoke …', '.wanted');
  await page.click('Revoke', 'dialog');
  await page.sees(`write permission on the key app/lock/${leases.lock}.`, 'dialog');
  await page.click('Close', 'dialog');
  await page.click('Revoke …', '.lease:not(.wanted)');
  await page.sees(`read permission on all keys of lease ${leases.shared}.`, 'dialog');
});
