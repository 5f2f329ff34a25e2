/** The peak memory of a member that follows, compared with that of the member that it follows. */
import { sizeText } from '../../../node/src/foundation/base/index.ts';
import { usageOf } from '../lib/measure.ts';
import type { Cells } from '../lib/table.ts';
import { startStage } from './stage.ts';

const WRITING_SECONDS = 60;

export async function memoryCells(sizes: readonly number[]): Promise<Cells> {
  const rows: string[][] = [];
  for (const bytes of sizes) {
    // A local standby follows inside its supervisor, so that process must have only one member.
    await using stage = await startStage({ primaryMembers: 1, standbyMembers: 1, bytes });
    const { east, west } = stage;
    await stage.write(WRITING_SECONDS);
    await west.catchUpWith(east);
    const following = usageOf(west.running.supervisorPid).peakBytes;
    const serving = usageOf(east.running.pids['m1']!).peakBytes;
    const ratio = (following / serving).toFixed(2);
    rows.push([`With ${sizeText(bytes)}`, sizeText(following), sizeText(serving), ratio]);
  }
  return [['Peak memory', 'Following', 'Serving', 'Ratio'], ...rows];
}
