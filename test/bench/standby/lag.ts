/** The time from a write's acknowledgement until every member of the standby reports it. */
import { Client } from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import type { Cells } from '../lib/table.ts';
import { WRITES_PER_SECOND, startStage } from './stage.ts';

const SECONDS = 60;
/** Between two sampled writes, and between two queries of the standby. */
const INTERVAL_MS = 50;
const TARGET_SECONDS = 3;

interface Point {
  readonly revision: number;
  readonly atMs: number;
}

export async function lagCells(bytes: number): Promise<Cells> {
  await using stage = await startStage({ primaryMembers: 3, standbyMembers: 3, bytes });
  const { east, west } = stage;
  using client = new Client(east.credentials());
  const writes: Point[] = [];
  const reports: Point[] = [];
  let isWriting = true;
  const sample = async () => {
    for (; isWriting; await sleep(INTERVAL_MS)) {
      const { revision } = await client.put('sample', '');
      writes.push({ revision, atMs: performance.now() });
    }
  };
  const observe = async () => {
    while (isWriting || reports.at(-1)!.revision < writes.at(-1)!.revision) {
      const all = await Promise.all(west.endpoints.map((endpoint) => west.progress(endpoint)));
      const revision = Math.min(...all.map((progress) => progress?.revision ?? 0));
      reports.push({ revision, atMs: performance.now() });
      await sleep(INTERVAL_MS);
    }
  };
  await Promise.all([stage.write(SECONDS).finally(() => (isWriting = false)), sample(), observe()]);
  const lagsMs = writes
    .flatMap(({ revision, atMs }) => {
      const report = reports.find((one) => one.revision >= revision);
      // The last sample can be acknowledged after the last query.
      return report === undefined ? [] : Math.max(0, report.atMs - atMs);
    })
    .sort((a, b) => a - b);
  const at = (share: number) =>
    `${(lagsMs[Math.ceil(share * lagsMs.length) - 1]! / 1000).toFixed(2)} s`;
  const [first, last] = [writes[0]!, writes.at(-1)!];
  const rate = (1000 * (last.revision - first.revision)) / (last.atMs - first.atMs);
  return [
    ['Lag', 'Writes a second', 'Samples', 'Median', 'p99', 'Maximum', 'Target for p99'],
    [
      `At ${WRITES_PER_SECOND.toLocaleString('en')} writes a second`,
      ...[rate, lagsMs.length].map((count) => Math.round(count).toLocaleString('en')),
      ...[0.5, 0.99, 1].map(at),
      `${TARGET_SECONDS} s`,
    ],
  ];
}
