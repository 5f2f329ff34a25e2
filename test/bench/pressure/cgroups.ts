/** Limits a process as a container runtime does, with a cgroup of either version. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = '/sys/fs/cgroup';
const isUnified = existsSync(join(ROOT, 'cgroup.controllers'));

/** @returns a function that removes the cgroup, once the process has exited */
export function limitCpu(pid: number, millicores: number): () => void {
  const group = join(ROOT, isUnified ? '' : 'cpu', `binnacle-bench-${pid}`);
  mkdirSync(group);
  // Microseconds in each period of 100 ms.
  writeFileSync(join(group, isUnified ? 'cpu.max' : 'cpu.cfs_quota_us'), String(millicores * 100));
  writeFileSync(join(group, 'cgroup.procs'), String(pid));
  return () => rmdirSync(group);
}

/**
 * A member reads its limit when it starts, so it must be started through `command`.
 * @param index distinguishes the cgroups that exist at the same time
 */
export function limitMemory(bytes: number, index = 0): Disposable & { readonly command: string[] } {
  const own = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '';
  const name = `binnacle-bench-${process.pid}-${index}`;
  const group = join(ROOT, isUnified ? '' : `memory${own}`, name);
  mkdirSync(group);
  writeFileSync(join(group, isUnified ? 'memory.max' : 'memory.limit_in_bytes'), String(bytes));
  // Pods have no swap, which would hide an excess.
  const swap = join(group, isUnified ? 'memory.swap.max' : 'memory.memsw.limit_in_bytes');
  if (existsSync(swap)) writeFileSync(swap, String(isUnified ? 0 : bytes));
  return {
    command: ['sh', '-c', 'echo $$ >"$0" && exec "$@"', join(group, 'cgroup.procs')],
    [Symbol.dispose]: () => rmdirSync(group),
  };
}
