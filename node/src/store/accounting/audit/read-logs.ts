// Finds audit log files and sorts them.
import { open, readdir, realpath, stat, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { codeOf, messageOf } from '../../../foundation/base/index.ts';
import { readHead, readRecord, summaryOf } from './chain.ts';
import { linesOf } from './log-lines.ts';

export interface OpenLogFile {
  readonly path: string;
  /** Opened once, so that a rotation cannot swap the file while the others are read. */
  readonly handle: FileHandle;
  /**
   * Identifies the log: the chain ID from the header, or the log's path if no file has a header.
   */
  readonly log: string;
  /** The sequence number that precedes the file's first record. */
  readonly after: number;
}

export interface SkippedFile {
  readonly path: string;
  readonly reason: string;
  /** Whether the file was expected to contain records. */
  readonly isProblem: boolean;
}

export interface LogFiles {
  /** Sorted by log, oldest first, then by sequence number. The caller closes them. */
  readonly files: readonly OpenLogFile[];
  readonly skipped: readonly SkippedFile[];
}

interface Candidate {
  readonly path: string;
  /** Whether the user named the file directly rather than its directory. */
  readonly isNamed: boolean;
}

interface Beginning {
  chain?: string;
  after?: number;
  time?: string;
  failure?: string;
}

/** Maps the names that the member, logrotate and gzip give to rotated files back to `audit.log`. */
export const logNameOf = (name: string): string =>
  name
    .replace(/\.gz$/, '')
    .replace(/-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}/, '')
    .replace(/(?<=\.log)[.-][\d-]+$|\.\d{1,3}$/, '');

const logPathOf = (path: string): string => join(dirname(path), logNameOf(basename(path)));

/**
 * @param paths files or directories of one or more logs in any order, including rotated and
 * compressed files
 * @throws Error if a path does not exist or is a pipe
 */
export async function openLogFiles(paths: readonly string[]): Promise<LogFiles> {
  const opened: (Candidate & Beginning & { handle: FileHandle })[] = [];
  const skipped: SkippedFile[] = [];
  for (const candidate of await candidatesAt(paths, skipped)) {
    const { path } = candidate;
    try {
      opened.push({ ...candidate, handle: await open(path) });
    } catch (error) {
      skipped.push({ path, reason: `cannot be read: ${messageOf(error)}`, isProblem: true });
    }
  }
  for (const file of opened) Object.assign(file, await beginningOf(file.handle));

  const chains = new Map<string, string>();
  for (const { path, chain, after } of opened)
    if (after !== undefined)
      chains.set(logPathOf(path), chain ?? chains.get(logPathOf(path)) ?? logPathOf(path));
  const files: OpenLogFile[] = [];
  const startTimes = new Map<string, string>();
  for (const { path, handle, isNamed, chain, after, time = '~', failure } of opened) {
    const log = chain ?? chains.get(logPathOf(path));
    if (after !== undefined && log !== undefined) {
      files.push({ path, handle, log, after });
      if (time < (startTimes.get(log) ?? '~~')) startTimes.set(log, time);
      continue;
    }
    const isEmpty = (await handle.stat()).size === 0;
    await handle.close();
    const reason = failure ?? (isEmpty ? 'is empty' : 'contains no audit records');
    skipped.push({ path, reason, isProblem: isNamed || log !== undefined });
  }
  const order = ({ log }: OpenLogFile): string => `${startTimes.get(log)} ${log}`;
  files.sort((a, b) => (order(a) < order(b) ? -1 : order(a) > order(b) ? 1 : a.after - b.after));
  return { files, skipped };
}

/** Lists each file once, even if several paths lead to it. */
async function candidatesAt(
  paths: readonly string[],
  skipped: SkippedFile[],
): Promise<Candidate[]> {
  const found = new Map<string, Candidate>();
  for (const path of paths) {
    const kind = await stat(path).catch((error: unknown) => {
      throw codeOf(error) === 'ENOENT' ? new Error(`${path} does not exist`) : error;
    });
    if (kind.isFile()) found.set(await realpath(path), { path, isNamed: true });
    else if (!kind.isDirectory())
      throw new Error(`${path} is not a regular file or directory: save its content to a file`);
    else {
      const names = (await readdir(path)).sort();
      for (const entry of names.map((name) => join(path, name))) {
        const isFile = (await stat(entry).catch(() => undefined))?.isFile() === true;
        if (isFile) found.set(await realpath(entry), { path: entry, isNamed: false });
        else skipped.push({ path: entry, reason: 'is not a file; skipped', isProblem: false });
      }
      if (names.length === 0)
        skipped.push({ path, reason: 'is an empty directory', isProblem: true });
    }
  }
  return [...found.values()];
}

async function beginningOf(handle: FileHandle): Promise<Beginning> {
  const beginning: Beginning = {};
  try {
    for await (const { text } of linesOf(handle)) {
      const head = readHead(text);
      if (head !== undefined && beginning.chain === undefined)
        Object.assign(beginning, { chain: head.chain, after: head.seq });
      const record = readRecord(text);
      if (record === undefined) continue;
      beginning.after ??= record.seq - 1;
      const { time } = summaryOf(record);
      return time === undefined ? beginning : { ...beginning, time };
    }
  } catch (error) {
    beginning.failure = `cannot be read: ${messageOf(error)}`;
  }
  return beginning;
}
