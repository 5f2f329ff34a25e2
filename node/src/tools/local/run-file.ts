// Tracks the cluster's processes, for `status`, `stop` and a start after the supervisor was killed.
import { dirname } from 'node:path';
import * as fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { codeOf, messageOf } from '../../foundation/base/index.ts';
import { LockedError, commandLineFor, realWorld } from '../../foundation/platform/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { PRIVATE_MODE, readIfThere, writeAtomically } from './files.ts';
import type { Notices } from './notices.ts';
import type { Paths } from './paths.ts';
import { asInCommand, commandOf } from './process-command.ts';

const ORPHAN_GRACE_MS = 10_000;

const configStatus = z.object({
  state: z.enum(['applied', 'applying', 'rejected']),
  /** Why the configuration was rejected, and what is left to do. */
  details: z.array(z.string()),
  /** The settings that have no effect. */
  notes: z.array(z.string()),
});
export type ConfigStatus = z.output<typeof configStatus>;

const runSchema = z.object({
  supervisorPid: z.int(),
  detached: z.boolean(),
  startedAt: z.string(),
  /** Running members by name. */
  pids: z.record(z.string(), z.int()),
  configuration: configStatus.optional(),
  /** The digest of the cluster.yaml that `configuration` describes. */
  configDigest: z.string().optional(),
});

/** A supervisor that runs from source, or from the installed package. */
const UP_COMMAND = String.raw`(?:cli/main\.ts|binnacle(?:\.mjs|\.ts)?) up(?: --supervise|(?! --))`;
const SUPERVISOR_COMMAND = new RegExp(`(?:^|/)${UP_COMMAND}`);

const MEMBER_COMMAND = / --name (m\d) --data-dir (.+) --listen-client-urls .* --data-check=/;

/** The archiver's name among `pids`. */
export const ARCHIVER = 'archive';
const ARCHIVER_COMMAND = /(?:main\.ts|binnacle(?:\.mjs|\.ts)?) archive .* --interval=/;

export type RunState = z.output<typeof runSchema>;

export class RunFileWriter {
  private readonly paths: Paths;
  private readonly notices: Notices;
  /** What the file contains, or undefined after a failed write. */
  private written: string | undefined = '';

  constructor(paths: Paths, notices: Notices) {
    this.paths = paths;
    this.notices = notices;
  }

  /** Never throws, because a full disk must not stop running members. */
  write(run: RunState): void {
    const text = `${JSON.stringify(run, undefined, 2)}\n`;
    if (text === this.written) return;
    try {
      writeAtomically(this.paths.runFile, text, PRIVATE_MODE);
      this.written = text;
    } catch (error) {
      if (this.written !== undefined)
        this.notices.warn(
          `failed to write .binnacle/run.json; retrying: ${messageOf(error)}. ` +
            `Until it succeeds, \`${commandLineFor('up --status')}\` may show running members as stopped.`,
        );
      this.written = undefined;
    }
  }
}

export function readRun(paths: Paths): RunState | undefined {
  // The file is advisory, so ignore a corrupt one.
  return jsonRecordIn(runSchema, readIfThere(paths.runFile));
}

export function removeRun(paths: Paths): void {
  fs.rmSync(paths.runFile, { force: true });
}

/** False for a process that has exited, even if it has not been reaped. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (codeOf(error) !== 'EPERM') return false;
  }
  return !isZombie(pid);
}

/**
 * In a container whose PID 1 does not reap, orphans remain zombies. Linux only; see
 * proc_pid_stat(5).
 */
function isZombie(pid: number): boolean {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The second field, the command name, can contain spaces and parentheses.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const state = fields[0];
    const threads = fields[17];
    // While other threads are still in fsync, the process keeps its files and its lock.
    return state === 'Z' && threads === '1';
  } catch {
    return false;
  }
}

/**
 * The supervisor's PID, if it holds this directory's lock. The recorded PID alone is not enough,
 * because it may have been reused, even by another supervisor. On Linux, the lock also identifies
 * the supervisor if the file is lost.
 */
export async function runningSupervisor(
  paths: Paths,
  run: RunState | undefined,
): Promise<number | undefined> {
  if (run === undefined ? !fs.existsSync(paths.lockFile) : !isAlive(run.supervisorPid))
    return undefined;
  try {
    const lock = await realWorld().disk.lock(paths.lockFile);
    await lock.release();
    return undefined;
  } catch (error) {
    if (!(error instanceof LockedError)) throw error;
    const { processId } = error; // known only on Linux
    if (run !== undefined && processId !== undefined)
      return processId === run.supervisorPid ? processId : undefined;
    const pid = processId ?? run?.supervisorPid;
    return pid !== undefined && SUPERVISOR_COMMAND.test(commandOf(pid)) ? pid : undefined;
  }
}

/**
 * Running members by name. The command line must contain our data directory, to rule out PID reuse.
 */
export function runningMembers(paths: Paths, run: RunState | undefined): Map<string, number> {
  const known = run === undefined ? unrecordedMembers(paths) : Object.entries(run.pids);
  const isOurs = (name: string, command: string): boolean =>
    name === ARCHIVER
      ? ARCHIVER_COMMAND.test(command)
      : command.includes(asInCommand(paths.dataDir(name)));
  return new Map(known.filter(([name, pid]) => isAlive(pid) && isOurs(name, commandOf(pid))));
}

/** Finds the members after .binnacle was deleted. Linux only. */
function unrecordedMembers(paths: Paths): [string, number][] {
  const here = identityOf(dirname(paths.root));
  const pids = here && process.platform === 'linux' ? fs.readdirSync('/proc').map(Number) : [];
  return pids.flatMap((pid): [string, number][] => {
    // In a container, the same path can be another directory.
    if (identityOf(`/proc/${pid}/cwd`) !== here) return [];
    const [, name = '', dataDir] = MEMBER_COMMAND.exec(commandOf(pid)) ?? [];
    return dataDir === paths.dataDir(name) ? [[name, pid]] : [];
  });
}

/** The device and inode of a file, if it is accessible. */
export function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = fs.statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch {
    return undefined;
  }
}

/** Sends SIGTERM, then SIGKILL after the grace period. */
export async function stopProcesses(
  pids: readonly number[],
  graceMs = ORPHAN_GRACE_MS,
): Promise<void> {
  for (const pid of pids) signal(pid, 'SIGTERM');
  const deadline = Date.now() + graceMs;
  while (pids.some(isAlive) && Date.now() < deadline) await sleep(50);
  for (const pid of pids.filter(isAlive)) signal(pid, 'SIGKILL');
  while (pids.some(isAlive)) await sleep(20);
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // Already exited.
  }
}
