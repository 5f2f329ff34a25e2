/** The time from a request for a promotion to the first write, compared with a restore. */
import { join } from 'node:path';
import { sizeText } from '../../../node/src/foundation/base/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { LONG_TIMEOUT_MS } from '../lib/generator.ts';
import type { Cells } from '../lib/table.ts';
import { startStage } from './stage.ts';

const WRITING_SECONDS = 10;
const TARGET_SECONDS = 5;

export async function promotionCells(sizes: readonly number[]): Promise<Cells> {
  const rows: string[][] = [];
  for (const bytes of sizes)
    for (const kind of ['planned', 'forced'] as const) rows.push(await promote(kind, bytes));
  return [['Promotion', 'Database', 'First write', 'Restore', 'Ratio', 'Target'], ...rows];
}

async function promote(kind: 'planned' | 'forced', bytes: number): Promise<string[]> {
  await using stage = await startStage({ primaryMembers: 1, standbyMembers: 3, bytes });
  const { east, west, archiveUrl, directory } = stage;
  await stage.write(WRITING_SECONDS);
  await west.catchUpWith(east);
  const restoreSeconds = await secondsOf(() =>
    east.binnacle('restore', '--from', archiveUrl, '--data-dir', join(directory, 'restored')),
  );
  if (kind === 'forced') await east.binnacle('stop');
  else {
    east.write({ standby: { stepDownFor: await west.token() } });
    for (const endpoint of west.endpoints)
      await eventually(
        'the step-down',
        async () => !!(await west.progress(endpoint))?.steppedDownFor,
      );
  }
  // The client's own pauses between connection attempts are not the subject.
  const patience = { maxReconnectDelayMs: 100, timeoutMs: LONG_TIMEOUT_MS };
  using client = new Client({ ...west.credentials(), ...patience });
  const seconds = await secondsOf(() => {
    west.write({ standby: { from: east.asSource, promote: kind } });
    return eventually('the first write', () => client.put('first', ''));
  });
  const { dbSize } = await client.maintenance.status(west.endpoints[0]!);
  const times = [seconds, restoreSeconds].map((one) => `${one.toFixed(1)} s`);
  const ratio = (seconds / restoreSeconds).toFixed(2);
  return [kind, sizeText(dbSize), ...times, ratio, `${TARGET_SECONDS} s`];
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1000;
}
