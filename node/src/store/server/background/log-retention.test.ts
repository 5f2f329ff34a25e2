import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { realWorld } from '../../../foundation/platform/index.ts';
import { purgeFiles } from '../../storage/index.ts';
import { dataPaths } from '../../server-flags/paths.ts';
import { LogRetention } from './log-retention.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

/**
 * Six files of 1,000 bytes start at the indexes 0, 16, 32, …; --max-wals is 2. Returns how many are
 * left.
 */
async function purged(archivedIndex: number | undefined, freeBytes: number): Promise<number> {
  const config = buildConfig(new Map(Object.entries({ 'data-dir': '/data', 'max-wals': '2' })));
  const { walDir } = dataPaths(config);
  const disk = Object.assign(new MemoryDisk(), {
    availableBytes: () => Promise.resolve(freeBytes),
  });
  await disk.makeDirectory(walDir);
  for (let i = 0; i < 6; i++) {
    const name = `${String(i).padStart(16, '0')}-${String(i * 10).padStart(16, '0')}.wal`;
    await (await disk.open(`${walDir}/${name}`, 'create')).truncate(1_000);
  }
  const world = { disk, clock: new FakeClock(), random: realWorld().random };
  const retention = new LogRetention({ config, world, logger: SILENT_LOGGER }, 'released');
  const retained = (names: readonly string[]) => retention.filesFrom(archivedIndex, names);
  await purgeFiles(disk, { directory: walDir, suffix: '.wal', keep: 2, retained }, SILENT_LOGGER);
  return (await disk.list(walDir)).length;
}

test('files are kept from the one that holds the last archived entry', async () => {
  expect(await purged(31, 1e6)).toBe(5);
  expect(await purged(32, 1e6)).toBe(4);
  expect(await purged(90, 1e6)).toBe(2);
  expect(await purged(undefined, 1e6)).toBe(2);
});

test('beyond a quarter of the free space all extra files are released', async () => {
  expect(await purged(31, 9_000)).toBe(5);
  expect(await purged(31, 8_999)).toBe(2);
});
