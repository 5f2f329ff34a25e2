// A restore of a Kubernetes namespace that would be lost again, through the command line.
import { expect, test } from 'vitest';
import { backupSite } from './backup-site.ts';

const NAMESPACE = '/registry/namespaces/shop';
const SECRET = '/registry/secrets/shop/password';

test(
  'only --force overrides the rejection of a harmful restore',
  { timeout: 300_000 },
  async () => {
    const { client, backUp, restore } = await backupSite();
    await client.put(NAMESPACE, '{"metadata":{"uid":"ns"}}');
    await client.put(SECRET, '{"metadata":{"uid":"s"}}');
    const { name } = await backUp('before');
    await client.put(
      NAMESPACE,
      '{"metadata":{"uid":"ns","deletionTimestamp":"2026-01-01T00:00:00Z"}}',
    );
    await client.delete(SECRET);
    const restoreShop = (...flags: string[]) =>
      restore('--kubernetes-namespace=shop', '--name', name, ...flags);

    for (const policy of ['keep', 'overwrite', 'exact'])
      await expect(restoreShop(`--on-conflict=${policy}`)).rejects.toThrow(
        /still being deleted.*To restore anyway, add --force/,
      );
    await expect(restoreShop('--force')).rejects.toThrow('Choose --on-conflict');
    await expect(restore('--in-place', '--force')).rejects.toThrow('--force has no effect');
    expect(await client.get(SECRET)).toBeUndefined();

    await restoreShop('--on-conflict=keep', '--force');
    expect(await client.get(SECRET)).toBeDefined();
  },
);
