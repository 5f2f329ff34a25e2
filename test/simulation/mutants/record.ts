// Records where each mutant was detected, in found.json.
import { readFile, writeFile } from 'node:fs/promises';
import { z } from 'zod';
import { MUTANTS } from './catalog.ts';
import type { Finding } from './search.ts';

const finding = z.strictObject({
  runs: z.int().min(1),
  seed: z.int().min(0),
  profile: z.string(),
  check: z.string(),
});
const record = z.record(z.string(), finding);

const RECORD = new URL('found.json', import.meta.url);

export type FoundRecord = Map<string, Finding>;

export async function readRecord(): Promise<FoundRecord> {
  return new Map(Object.entries(record.parse(JSON.parse(await readFile(RECORD, 'utf8')))));
}

/** Drops removed mutants from the record, and keeps those that were not run. */
export async function writeRecord(found: FoundRecord): Promise<void> {
  const known = MUTANTS.flatMap(({ name }) => {
    const one = found.get(name);
    return one === undefined ? [] : [[name, one] as const];
  });
  await writeFile(RECORD, `${JSON.stringify(Object.fromEntries(known), undefined, 2)}\n`);
}
