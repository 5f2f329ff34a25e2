/** Limits a process as a container runtime does, with a cgroup of either version. */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = '/sys/fs/cgroup';

/** @returns a function that removes the cgroup, once the process has exited */
export function limitCpu(pid: number, millicores: number): () => void {
  const isUnified = existsSync(join(ROOT, 'cgroup.controllers'));
  const group = join(ROOT, isUnified ? '' : 'cpu', `binnacle-bench-${pid}`);
  mkdirSync(group);
  // Microseconds in each period of 100 ms.
  writeFileSync(join(group, isUnified ? 'cpu.max' : 'cpu.cfs_quota_us'), String(millicores * 100));
  writeFileSync(join(group, 'cgroup.procs'), String(pid));
  return () => rmdirSync(group);
}
