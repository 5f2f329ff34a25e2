import { expect, test } from 'vitest';
import { AZURE, GCS, available } from './stores.ts';
import { TIMEOUT_MS, backUpAndRestore, writeOnceSite } from './write-once.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';

test.for(variants(available(AZURE, GCS)))(
  'backups, the archive and a restore work in immutable $name',
  { timeout: TIMEOUT_MS },
  async (store) => {
    const site = await writeOnceSite(store);
    await backUpAndRestore(site);
    expect(site.copies()).toBe(4);
  },
);
