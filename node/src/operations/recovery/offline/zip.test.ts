import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { zipOf } from '../testing/zip-writer.ts';
import { withZipEntries } from './zip.ts';

const firstFileIn = (path: string): Promise<string> =>
  withZipEntries(path, async ([entry]) => {
    if (entry === undefined) throw new Error('no file');
    return (await buffer(entry.content())).toString();
  });

test.each([false, true])(
  'damage to any byte gives the original content or an explained error (ZIP64: %s)',
  async (isZip64) => {
    const directory = mkdtempSync(join(tmpdir(), 'binnacle-zip-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const path = join(directory, 'a.zip');
    const content = 'the content of a snapshot';
    const archive = zipOf({ '/backup/a': Buffer.from(content) }, { isZip64 });
    let intact = 0;
    for (const [at, byte] of archive.entries()) {
      writeFileSync(path, archive.with(at, byte ^ 0xff));
      const result = await firstFileIn(path).catch((error: Error) => error);
      if (result === content) intact++;
      else expect((result as Error).name, `byte ${at}`).toBe('Error');
    }
    expect(intact).toBeGreaterThan(0);
    expect(intact).toBeLessThan(archive.length - content.length);
  },
);
