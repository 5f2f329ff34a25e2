// A full disk stops the member with a clear message. Once there is space again, every acknowledged
// write is still there.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { textFromUtf8, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster } from '../../support/cluster.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

/** Space for one WAL segment (64 MB) and a little more. */
const DISK_BYTES = 72 * 1024 * 1024;
const VALUE_BYTES = 200_000;

const directory = mkdtempSync(join(tmpdir(), 'binnacle-full-disk-'));
const refusal = mountSmallDisk(directory, DISK_BYTES);
const isMounted = refusal === undefined;
if (!isMounted) console.log(`skipped: a tmpfs cannot be mounted here: ${refusal}`);

afterAll(() => {
  if (isMounted) unmount(directory);
  rmSync(directory, { recursive: true, force: true });
});

test.skipIf(!isMounted)('a full disk', { timeout: 40_000 }, async () => {
  const cluster = await startCluster();
  const member = cluster.member(0);
  await member.stop();
  const dataDir = join(directory, 'data');
  const ballast = join(directory, 'ballast');
  member.start(['--data-dir', dataDir]);
  const caller = new Caller(member.clientUrl);
  try {
    await cluster.untilHealthy();
    writeFileSync(ballast, new Uint8Array(1024 * 1024));
    const acknowledged: number[] = [];
    for (let i = 0; member.isRunning && i < 1_000; i++) {
      const value = utf8FromText(`${i}:`.padEnd(VALUE_BYTES, '.'));
      const put = caller.unary(KVService.put, { key: utf8FromText(`key-${i}`), value }, 3_000);
      await put.then(
        () => acknowledged.push(i),
        () => undefined,
      );
    }
    await eventually('the end of the member', () => !member.isRunning);
    expect(acknowledged.length).toBeGreaterThan(5);
    expect(readFileSync(member.logFile, 'utf8')).toContain('disk is full; stopping');

    execFileSync('mount', ['-o', `remount,size=${4 * DISK_BYTES}`, directory]);
    member.start(['--data-dir', dataDir]);
    await cluster.untilHealthy();
    expect(member.isRunning).toBe(true);
    for (const i of acknowledged) {
      const key = utf8FromText(`key-${i}`);
      const { kvs } = await eventually(`key-${i}`, () => caller.unary(KVService.range, { key }));
      expect(textFromUtf8(kvs[0]?.value ?? new Uint8Array())?.startsWith(`${i}:`)).toBe(true);
    }
    await caller.unary(KVService.put, { key: utf8FromText('after'), value: utf8FromText('x') });
  } finally {
    caller.close();
    await cluster.stop();
  }
});
