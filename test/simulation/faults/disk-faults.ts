// Disks that fail, fill up, stall or lose data.
import { DATA_DIR, type Host } from '../cluster/host.ts';
import type { CorruptKind, DiskImage } from '../disk/sim-disk.ts';
import { ANNOUNCEMENT_MS, haveSeenBeyond } from './evidence.ts';
import type { FaultMaker, Nemesis } from './nemesis.ts';

type DiskFault =
  | 'fsyncError'
  | 'writeError'
  | 'diskFull'
  | 'stall'
  | 'stallLog'
  | 'corrupt'
  | 'wipe'
  | 'rollback'
  | 'spoilCheckpoint';

const DEFAULT_MS = 1_000;
const CHECKPOINT = `${DATA_DIR}/member/checkpoint`;
/**
 * How long the members that have the lost entries stay down: long enough to elect a leader without
 * them.
 */
const UNHELPFUL_MS = 6_000;
/** Bytes that a full disk still accepts. */
const LEFT_BYTES = 16_384;

const failNext =
  (operation: 'datasync' | 'write'): FaultMaker =>
  (fault, nemesis) => {
    const host = nemesis.target(fault);
    if (host?.process === undefined) return undefined;
    nemesis.excuse(host);
    host.disk.failNext(operation, 'EIO');
    return host.name;
  };

const diskFull: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host === undefined) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  nemesis.excuse(host);
  host.disk.setCapacity(host.disk.usedBytes + LEFT_BYTES);
  nemesis.during(durationMs, () => host.disk.setCapacity(undefined));
  return `${host.name} for ${durationMs} ms`;
};

const stall: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host === undefined) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  host.disk.stall(nemesis.parts.scheduler.nowMs + durationMs);
  nemesis.during(durationMs, () => {});
  return `${host.name} for ${durationMs} ms`;
};

/** Only the log's disk hangs, so the database gets far ahead of it. The power may then fail. */
const stallLog: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host?.process === undefined) return undefined;
  const { process } = host;
  const { scheduler, random } = nemesis.parts;
  const { durationMs = DEFAULT_MS } = fault;
  const losesPower = random.onceIn(2);
  host.disk.stall(scheduler.nowMs + durationMs + 1, '/wal');
  nemesis.during(durationMs, () => {
    if (!losesPower || nemesis.isCalm || host.process !== process) return;
    host.kill('power');
    nemesis.startLater(host, 200);
  });
  return `${host.name} for ${durationMs} ms${losesPower ? ', until a power failure' : ''}`;
};

/** Corrupts files while the machine is off. */
const corrupt: FaultMaker = (fault, nemesis) => {
  const host = damageable(fault, nemesis);
  const { where = 'wal', how = 'bitFlip', durationMs = DEFAULT_MS } = fault;
  if (host === undefined) return undefined;
  host.kill('process');
  const { random } = nemesis.parts;
  // A scenario is plain data; the disk defines the valid kinds.
  const done = host.disk.corrupt(how as CorruptKind, where, random);
  damage(nemesis, host, durationMs);
  return `${host.name}: ${done ?? `no ${where} to damage`}`;
};

/**
 * Kills the member and damages its index checkpoint, or replaces it with an older one or that of
 * another member. This is no excuse for anything: the member must start with all its data.
 */
const spoilCheckpoint: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host === undefined) return undefined;
  const { how = 'bitFlip', durationMs = DEFAULT_MS } = fault;
  const { random, scheduler } = nemesis.parts;
  const source = how === 'foreign' ? random.pick(nemesis.memberHosts()) : host;
  if (!source.disk.paths().some((path) => path.endsWith('/checkpoint'))) return undefined;
  const copy = source.disk.contentOf(CHECKPOINT);
  nemesis.during(durationMs, () => {});
  scheduler.after(durationMs, () => {
    if (host.process === undefined) return;
    host.kill('process');
    if (how === 'stale' || how === 'foreign') host.disk.setContent(CHECKPOINT, copy);
    else
      nemesis.say(host.disk.corrupt(how as CorruptKind, 'checkpoint', random) ?? 'no checkpoint');
    nemesis.startLater(host, durationMs);
  });
  return `${host.name} in ${durationMs} ms: ${how}`;
};

const wipe: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host?.entry === undefined) return undefined;
  const isEvident = isOutdated(nemesis, host, host.process?.member?.localId, 0);
  if (!nemesis.mayDamage(host, 'wipe', isEvident)) return undefined;
  host.kill('power');
  host.disk.wipe();
  nemesis.parts.observer.forgot(host.name);
  nemesis.isDamageEvident = isEvident;
  damage(nemesis, host, fault.durationMs ?? DEFAULT_MS);
  return host.name;
};

/** A copy of a disk, with the member that ran on it and the end of its log, if one did. */
interface Copy {
  readonly image: DiskImage;
  readonly id: bigint | undefined;
  readonly lastIndex: number;
}

/**
 * Copies the disk now and restores the copy later. Sometimes uses the worst timing: writes in
 * between reach only a bare quorum, and after the rollback only members that lack them are running.
 */
const rollback: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host === undefined) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  const member = host.process?.member;
  const lastIndex = member?.replica.log.lastIndex ?? 0;
  const copy = { image: host.disk.image(), id: member?.localId, lastIndex };
  const { random, scheduler } = nemesis.parts;
  const waitMs = nemesis.isStrict ? 0 : ANNOUNCEMENT_MS;
  scheduler.after(waitMs, () => {
    const isSafe = nemesis.isStrict || isOutdated(nemesis, host, copy.id, lastIndex);
    const away = isSafe && !nemesis.isCalm && random.chance(0.5) ? someOthers(nemesis, host) : [];
    for (const one of away) {
      nemesis.say(`${one.name} is down for ${durationMs} ms`);
      one.kill('process');
      nemesis.startLater(one, durationMs);
    }
    scheduler.after(durationMs, () => putBack(nemesis, host, copy, waitMs + durationMs, away));
  });
  return `${host.name}: copied`;
};

/** Whether every peer can contradict a disk of this member that ends at `index`. */
function isOutdated(nemesis: Nemesis, host: Host, id: bigint | undefined, index: number): boolean {
  const peers = nemesis.memberHosts().filter((one) => one !== host);
  if (id === undefined || nemesis.voterHosts().length < 3) return false;
  return haveSeenBeyond(peers, id, index);
}

/** As many members as the cluster can lose, followers first. None if a member is already down. */
function someOthers(nemesis: Nemesis, host: Host): Host[] {
  const members = nemesis.voterHosts();
  if (!nemesis.allServe() || nemesis.disturbances > 0) return [];
  const leader = nemesis.parts.cluster.leader();
  const others = members.filter((one) => one !== host && one !== leader);
  return others.slice(0, Math.floor((members.length - 1) / 2));
}

function putBack(
  nemesis: Nemesis,
  host: Host,
  { image, id, lastIndex }: Copy,
  ageMs: number,
  away: readonly Host[],
): void {
  const isEvident = isOutdated(nemesis, host, id, lastIndex);
  if (host.entry === undefined || !nemesis.mayDamage(host, 'rollback', isEvident)) return;
  nemesis.isDamageEvident = isEvident;
  if (away.length > 0) {
    for (const one of nemesis.memberHosts()) {
      if (one === host || away.includes(one)) continue;
      one.kill('process');
      nemesis.startLater(one, UNHELPFUL_MS);
    }
  }
  host.kill('power');
  host.disk.restore(image);
  nemesis.parts.observer.forgot(host.name);
  nemesis.say(`${host.name} goes back by ${ageMs} ms`);
  damage(nemesis, host, DEFAULT_MS);
}

function damageable(fault: Parameters<FaultMaker>[0], nemesis: Nemesis): Host | undefined {
  const host = nemesis.target(fault);
  return host?.entry !== undefined && nemesis.mayDamage(host, fault.kind) ? host : undefined;
}

function damage(nemesis: Nemesis, host: Host, downMs: number): void {
  nemesis.damaged = host;
  nemesis.startLater(host, downMs);
  nemesis.parts.scheduler.after(downMs, () => nemesis.watchDamaged());
}

export const diskFaults: Readonly<Record<DiskFault, FaultMaker>> = {
  fsyncError: failNext('datasync'),
  writeError: failNext('write'),
  diskFull,
  stall,
  stallLog,
  corrupt,
  wipe,
  rollback,
  spoilCheckpoint,
};
