import { expect, test } from 'vitest';
import { AZURE, GCS, available, lockedS3 } from './stores.ts';
import { TIMEOUT_MS, backUpAndRestore, writeOnceSite } from './write-once.ts';

const options = { timeout: TIMEOUT_MS };

test.for(available(lockedS3(true), lockedS3(false)))(
  'a restore and its undo work with $name',
  options,
  async (store) => {
    const site = await writeOnceSite(store, true);
    await backUpAndRestore(site);
    await site.binnacle(['restore', '--from', site.url, '--undo', '--yes=binnacle']);
    expect(await site.client.get('app/config')).toBeUndefined();
  },
);

test.for(available(AZURE, GCS))(
  'a lost response of $name costs no second copy',
  options,
  async (store) => {
    const site = await writeOnceSite(store);
    site.policy.losesResponse = (name) => !/\.json\.\d*[02468]$/.test(name);
    await backUpAndRestore(site);
    expect(site.copies()).toBe(4);
  },
);

test.for(available(GCS))(
  'a job that cannot verify stops copying until it can',
  options,
  async (store) => {
    const { backUp, copies, policy } = await writeOnceSite(store);
    const broken = { TMPDIR: '/dev/null' };
    for (let i = 0; i < 2; i++) await expect(backUp([], broken)).rejects.toThrow('ENOTDIR');
    await expect(backUp([], broken)).rejects.toThrow(/ENOTDIR.*waits until.*--force/);
    expect(copies()).toBe(2);
    await expect(backUp(['--force'], broken)).rejects.toThrow('ENOTDIR');
    expect(copies()).toBe(3);
    policy.isLocked = () => false;
    await backUp();
    const ofBackups = [...policy.objects].filter((name) => !name.startsWith('policy-'));
    expect(ofBackups.map((name) => name.slice(23))).toEqual([
      '.snapshot.sealed',
      '.json',
      '.json.1',
    ]);
  },
);

test.for(available(GCS))(
  'an archiver retries with the same copy, and a restarted one backs off',
  options,
  async (store) => {
    const { archive, binnacle, copies, policy, url } = await writeOnceSite(store);
    policy.isDenied = (name) => name.includes('.json.');
    for (const count of [1, 2]) {
      using failing = archive();
      await failing.logged('retrying in 4 s');
      expect(copies()).toBe(count);
    }
    using archiver = archive();
    await archiver.logged('the next one waits until');
    expect(copies()).toBe(2);
    policy.isDenied = () => false;
    await binnacle(['archive', url, '--base-backup']);
    await archiver.logged('saved base backup');
  },
);
