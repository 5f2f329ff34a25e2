// What a seed decides: the data, the job and the transport.
import { SimRandom } from '../../simulation/world/random.ts';
import { SIZES, drawData, type Data } from './data.ts';
import type { Job } from './job.ts';
import { READS } from './reads.ts';
import { SERVICES } from './services.ts';
import { WATCHES } from './watches.ts';
import { WRITES } from './writes.ts';

/** Writing the data takes longer than most jobs, so this many consecutive seeds share theirs. */
const SEEDS_PER_DATA = 17;
const DRAWS = [...READS, ...WATCHES, ...WRITES, ...SERVICES];

export interface Shape {
  readonly seed: number;
  /** Shapes with the same number have the same data. */
  readonly dataNumber: number;
  readonly dataAt: (size: number) => Data;
  readonly job: Job;
  readonly transport: 'grpc' | 'json';
}

export function shapeOf(seed: number): Shape {
  const dataNumber = Math.floor((seed - 1) / SEEDS_PER_DATA);
  const dataAt = (size: number) =>
    drawData(new SimRandom(dataNumber).fork('data'), dataNumber, size);
  const random = new SimRandom(seed).fork('job');
  let job: Job | undefined;
  while (job === undefined) job = random.pick(DRAWS)(random, dataAt(SIZES[0]));
  const transport = job.needsGrpc !== true && random.chance(0.3) ? 'json' : 'grpc';
  return { seed, dataNumber, dataAt, job, transport };
}

/** Such as `list (Txn, limit 500, keysOnly) over json on scattered small keys`. */
export function titleOf({ job, transport, dataAt }: Shape): string {
  const options = Object.entries(job.options)
    .filter(([, value]) => Boolean(value))
    .map(([name, value]) => {
      if (typeof value === 'string') return value;
      return value === true ? name : `${name} ${String(value)}`;
    });
  const { name, isScattered } = dataAt(SIZES[0]);
  const details = options.length === 0 ? '' : ` (${options.join(', ')})`;
  const over = transport === 'json' ? ' over JSON' : '';
  return `${job.kind}${details}${over} on ${isScattered ? 'scattered ' : ''}${name}`;
}
