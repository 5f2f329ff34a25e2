// The random parameters of each kind of fault.
import type { FaultKind, PlannedFault } from '../scenario.ts';
import type { SimRandom } from '../world/random.ts';

const TARGETS = ['leader', 'follower', 'any', 'any'] as const;

export function planned(random: SimRandom, kind: FaultKind, atMs: number): PlannedFault {
  const target = random.pick(TARGETS);
  const durationMs = random.pick([200, 1_000, 3_000, 6_000]);
  switch (kind) {
    case 'kill':
      return { kind, atMs, target: random.onceIn(8) ? 'all' : target, durationMs };
    case 'power':
      return { kind, atMs, target: random.onceIn(4) ? 'all' : target, durationMs };
    case 'crashAt': {
      const how = random.pick(['process', 'power', 'power']);
      const again = random.pick([0, 3, 10, 30]);
      const crash = { kind, atMs, target, durationMs: 200, again, how };
      if (!random.onceIn(3)) return { ...crash, count: 1 + random.below(40) };
      // WAL operations are so much more frequent that a database operation would rarely be hit.
      return { ...crash, count: 1 + random.below(12), where: 'db' };
    }
    case 'partition':
      // Another member becomes leader without the old leader noticing.
      return random.onceIn(2)
        ? { kind, atMs, target: 'leader', durationMs, count: random.pick([0, 150]) }
        : { kind, atMs, durationMs };
    case 'defragment': {
      // Half of the time, a member crashes during or just after it.
      if (random.onceIn(2)) return { kind, atMs, target };
      const how = random.pick(['process', 'power']);
      return { kind, atMs, target, durationMs: 200, count: 1 + random.below(16), how };
    }
    case 'clockJump':
      return { kind, atMs, target, count: random.pick([-60_000, -500, 500, 60_000, 3_600_000]) };
    case 'corrupt': {
      const where = random.pick(['wal', 'wal', 'snap', 'db'] as const);
      const how = random.pick(CORRUPTIONS);
      return { kind, atMs, target, durationMs: 200, where, how };
    }
    case 'spoilCheckpoint': {
      const how = random.pick([...CORRUPTIONS, 'bitFlip', 'bitFlip', 'stale', 'stale', 'foreign']);
      return { kind, atMs, target, durationMs: random.pick([200, 1_000]), how };
    }
    case 'outage':
      return { kind, atMs, target: random.pick(['leader', 'any'] as const) };
    case 'slowDisk':
      return { kind, atMs, how: random.pick(['slow', 'hung', 'all']) };
    case 'rot': {
      const how = random.pick([
        ...CORRUPTIONS,
        'value',
        'value',
        'value',
        'lostWrites',
        'lostWrites',
      ]);
      const stop = random.onceIn(2) && { durationMs };
      const crash = random.onceIn(3) && { count: 1 + random.below(20) };
      return { kind, atMs, target, how, ...stop, ...crash };
    }
    case 'silentRot':
      return { kind, atMs, target, how: random.pick(['one', 'majority']) };
    case 'restore':
      return { kind, atMs, count: random.pick([0, 1_000, 1_000_000]) };
    default:
      return { kind, atMs, target, durationMs };
  }
}

const CORRUPTIONS = [
  'bitFlip',
  'zeroedPage',
  'misdirectedPage',
  'tornSector',
  'lostDirectoryEntry',
  'truncated',
];
