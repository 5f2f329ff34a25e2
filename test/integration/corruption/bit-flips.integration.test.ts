// Flips one random bit in each of many copies of a database. No client receives wrong data, and no
// member hangs. BIT_FLIPS sets the number of copies.
import { cpSync, readFileSync, rmSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterEach, expect, test } from 'vitest';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { usedPages } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import type { TestMember } from '../../support/member.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { DamagedCluster, WAIT_MS, logOf } from './damaged-cluster.ts';
import { databaseFile, overwrite } from './stopped-member.ts';

const COPIES = Number(process.env['BIT_FLIPS'] ?? 4);
const TIMEOUT = { timeout: (COPIES + 1) * WAIT_MS };
const PAGE_BYTES = 4096;
/** The meta pages end here. */
const META_BYTES = 88;

let it: DamagedCluster;

afterEach(() => it.stop());

/** Only pages in use count, because a flip elsewhere would prove nothing. */
function flip({ dataDir }: TestMember, choice: number, bit: number): void {
  const path = databaseFile(dataDir);
  const file = readFileSync(path);
  const spans = [
    ...[0, 1].map((id) => ({ id, length: META_BYTES })),
    ...usedPages(file).map(({ page }) => ({ id: page.id, length: page.bytes.length })),
  ];
  const { id, length } = spans[choice % spans.length]!;
  const at = id * PAGE_BYTES + ((bit >>> 3) % length);
  overwrite(path, at, Uint8Array.of(file[at]! ^ (1 << (bit & 7))));
}

async function contentAt({ clientUrl: endpoint }: TestMember): Promise<string> {
  const { kvs: entries } = await it.client.range('', {
    prefix: true,
    endpoint,
    serializable: true,
    timeoutMs: 1_000,
  });
  return entries.map((one) => `${one.key} ${one.modRevision} ${one.text()}`).join('\n');
}

test.each(variants([1, 3]))('on one member of %i', TIMEOUT, async (members) => {
  it = await DamagedCluster.start({ members });
  const member = it.cluster.member(0);
  const expected = await contentAt(member);
  const whole = `${member.dataDir}.whole`;
  await member.stop();
  cpSync(member.dataDir, whole, { recursive: true });
  const outcomes: Record<string, number> = {};
  const choices = await fc.sample(fc.noBias(fc.tuple(fc.nat(), fc.nat())), { numRuns: COPIES });
  for (const [choice, bit] of choices) {
    // A member of a cluster keeps its log, because it must not forget what it acknowledged.
    if (members === 1) {
      rmSync(member.dataDir, { recursive: true });
      cpSync(whole, member.dataDir, { recursive: true });
    }
    flip(member, choice, bit);
    const logged = logOf(member).length;
    member.start();
    const outcome = await eventually(
      'a response or an exit',
      () => (member.isRunning ? contentAt(member).catch(errorIfDamaged) : 'exit'),
      WAIT_MS,
    );
    const log = logOf(member).slice(logged);
    expect(members === 1 ? [expected, 'error', 'exit'] : [expected]).toContain(outcome);
    if (outcome !== expected) expect(log).toContain('binnacle util salvage');
    const isRebuilt = log.includes('rebuilt the database');
    const name = outcome === expected ? (isRebuilt ? 'rebuilt' : 'harmless') : outcome;
    outcomes[name] = (outcomes[name] ?? 0) + 1;
    await member.stop();
  }
  console.log(`${COPIES} flipped bits on one member of ${members}:`, outcomes);
});

function errorIfDamaged(error: unknown): string {
  if (String(error).includes('database is damaged')) return 'error';
  throw error;
}
