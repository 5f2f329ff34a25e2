// Replays testdata/*.txt, whose outputs were recorded from a real etcd (see
// test/transcripts/mvcc.ts).
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { reopenFile, reopenMemory } from './testing/reopen.ts';
import { StoreTarget } from './testing/store-target.ts';
import { runTranscript } from './testing/transcript.ts';

const directory = join(import.meta.dirname, 'testdata');

test.each(readdirSync(directory))('%s matches etcd’s output', async (name) => {
  const transcript = readFileSync(join(directory, name), 'utf8');
  for (const reopen of [reopenMemory(), reopenFile()]) {
    const target = await StoreTarget.create(reopen);
    expect(await runTranscript(transcript, target)).toBe(transcript);
  }
});
