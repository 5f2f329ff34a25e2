/**
 * Reads a cluster's CPU time, peak memory and disk writes from /proc.
 *
 * CPU time has a resolution of 10 ms. Writes are counted at the block device, for all processes,
 * because a process's own write_bytes counts a whole folio (up to 16 KiB here) for one changed
 * byte.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import type { TestMember } from '../../support/member.ts';

interface Cluster {
  readonly members: readonly TestMember[];
}

const TICK_US = 10_000;

/** Linux reports disk statistics in this unit, whatever the real sector size. */
const SECTOR_BYTES = 512;

export interface ProcessUsage {
  readonly cpuUs: number;
  readonly peakBytes: number;
}

export interface Snapshot {
  /** By process id. */
  readonly processes: ReadonlyMap<number, ProcessUsage>;
  readonly writtenBytes: number;
}

export interface Usage extends ProcessUsage {
  readonly writtenBytes: number;
}

export function snapshot(cluster: Cluster): Snapshot {
  const ids = processIds(cluster);
  return {
    processes: new Map(ids.map((pid) => [pid, usageOf(pid)])),
    writtenBytes: writtenTo(cluster.members[0]!.dataDir) ?? writtenBy(ids),
  };
}

/** Resets each process's peak memory to its current usage. */
export function resetPeak(cluster: Cluster): void {
  for (const pid of processIds(cluster)) {
    try {
      writeFileSync(`/proc/${pid}/clear_refs`, '5');
    } catch {
      // Where this is not permitted, both servers report their lifetime peak.
    }
  }
}

/**
 * Usage between two snapshots. A process that started in between counts from zero, and one that
 * exited is omitted.
 */
export function used(before: Snapshot, after: Snapshot): Usage {
  let cpuUs = 0;
  let peakBytes = 0;
  for (const [pid, now] of after.processes) {
    cpuUs += now.cpuUs - (before.processes.get(pid)?.cpuUs ?? 0);
    peakBytes += now.peakBytes;
  }
  return { cpuUs, peakBytes, writtenBytes: after.writtenBytes - before.writtenBytes };
}

/** The current memory of all members. Anonymous memory excludes mapped files. */
export function memoryOf(cluster: Cluster): {
  residentBytes: number;
  anonymousBytes: number;
} {
  const sum = (name: string): number =>
    processIds(cluster).reduce((total, pid) => total + field(`/proc/${pid}/status`, name), 0);
  return { residentBytes: sum('VmRSS') * 1024, anonymousBytes: sum('RssAnon') * 1024 };
}

/**
 * Returns a function that reports the members' CPU time since now, precisely enough for an idle
 * member. Only the process's clock ticks include threads that have exited, so they are a lower
 * bound.
 */
export function startCpuMeter(cluster: Cluster): () => number {
  const threadsBefore = threadCpuUs(processIds(cluster));
  const before = snapshot(cluster);
  return () => {
    let sumUs = 0;
    for (const [id, us] of threadCpuUs(processIds(cluster)))
      sumUs += us - (threadsBefore.get(id) ?? 0);
    // The user time and the system time of each member are rounded separately.
    const roundingUs = 2 * TICK_US * cluster.members.length;
    return Math.max(sumUs, used(before, snapshot(cluster)).cpuUs - roundingUs);
  };
}

/** The CPU time of each thread of these processes, by its ID. */
export function threadCpuUs(pids: readonly number[]): Map<string, number> {
  const threads = new Map<string, number>();
  for (const pid of pids) {
    for (const id of readdirSync(`/proc/${pid}/task`)) {
      try {
        const runNs = parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'), 10);
        threads.set(id, runNs / 1000);
      } catch {
        // The thread has just exited.
      }
    }
  }
  return threads;
}

/** CPU time of all descendants that have exited. */
export function endedChildrenCpuUs(): number {
  const [user, system] = statFields('self').slice(13, 15);
  return (Number(user) + Number(system)) * TICK_US;
}

function processIds(cluster: Cluster): number[] {
  return cluster.members.filter(({ isRunning }) => isRunning).map(({ pid }) => pid);
}

/**
 * Bytes written since boot to the device that holds `path`; undefined if there is no single device.
 */
function writtenTo(path: string): number | undefined {
  const { dev } = statSync(path);
  const major = (dev >>> 8) & 0xfff;
  const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
  try {
    const fields = readFileSync(`/sys/dev/block/${major}:${minor}/stat`, 'utf8')
      .trim()
      .split(/\s+/);
    return Number(fields[6]) * SECTOR_BYTES;
  } catch {
    return undefined;
  }
}

function writtenBy(ids: readonly number[]): number {
  return ids.reduce((sum, pid) => sum + field(`/proc/${pid}/io`, 'write_bytes'), 0);
}

export function usageOf(pid: number): ProcessUsage {
  const [user, system] = statFields(pid).slice(11, 13);
  return {
    cpuUs: (Number(user) + Number(system)) * TICK_US,
    peakBytes: field(`/proc/${pid}/status`, 'VmHWM') * 1024,
  };
}

/**
 * The fields after the command name, which may contain spaces. The first is the state; see proc(5).
 */
function statFields(pid: number | 'self'): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

export function field(path: string, name: string): number {
  const value = new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(readFileSync(path, 'utf8'))?.[1];
  if (value === undefined) throw new Error(`${path} has no ${name}`);
  return Number(value);
}
