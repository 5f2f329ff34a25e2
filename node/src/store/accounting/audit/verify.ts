// Reads audit logs line by line, and reports everything that their hash chains do not prove.
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../foundation/base/index.ts';
import { readHead, readRecord } from './chain.ts';
import { ChainCheck, type AuditFinding, type VerifiedSpan } from './chain-check.ts';
import { linesOf } from './log-lines.ts';
import { openLogFiles, type OpenLogFile } from './read-logs.ts';

/** How long to wait for a write in progress to become visible. */
const GROWTH_WAIT_MS = 50;
/** Fragments that distinguish a damaged record or header from a line of another log. */
const RECORD_FRAGMENT = /"seq":\d|"chain":"|"hash":"[\w-]{43}"|"requestId":"|\0/;

export interface AuditVerdict {
  readonly findings: readonly AuditFinding[];
  /** One per log. A span is proved only if all findings are notes. */
  readonly spans: readonly VerifiedSpan[];
}

/**
 * @param paths see `openLogFiles`
 * @param onRecord receives every record in order, proved or not, with one character per byte;
 * identical copies are passed once
 */
export async function verifyLogs(
  paths: readonly string[],
  onRecord?: (line: string) => Promise<void> | undefined,
): Promise<AuditVerdict> {
  const { files, skipped } = await openLogFiles(paths);
  const check = new ChainCheck();
  for (const { path, reason, isProblem } of skipped)
    check.report(isProblem ? 'unreadable' : 'note', path, reason);
  try {
    for (const [i, file] of files.entries()) {
      const next = files[i + 1];
      check.beginFile(file.log, next?.log === file.log && next.after === file.after);
      await checkFile(file, check, onRecord);
    }
  } finally {
    await Promise.all(files.map(({ handle }) => handle.close()));
  }
  const spans = check.finish();
  if (spans.length === 0 && check.findings.every(({ kind }) => kind === 'note'))
    check.report('unreadable', paths.join(', '), 'no audit records found');
  return { findings: check.findings, spans };
}

async function checkFile(
  { path, handle }: OpenLogFile,
  check: ChainCheck,
  onRecord: Parameters<typeof verifyLogs>[1],
): Promise<void> {
  const emit = async (): Promise<void> => {
    for (const line of check.takeRecords()) await onRecord?.(line);
  };
  const sizeBefore = (await handle.stat()).size;
  const damaged = new LineCount();
  const foreign = new LineCount();
  let unfinished: string | undefined;
  let failure: string | undefined;
  let number = 0;
  try {
    for await (const { text, isWhole } of linesOf(handle)) {
      const place = `${path}:${++number}`;
      const record = readRecord(text);
      const head = record === undefined ? readHead(text) : undefined;
      if (record !== undefined && (isWhole || record.hash !== undefined)) {
        check.record(record, text, place);
        if (check.hasRecords) await emit();
      } else if (head !== undefined) check.head(head, place);
      else if (!isWhole) unfinished = place;
      else (RECORD_FRAGMENT.test(text) ? damaged : foreign).add(place);
    }
  } catch (error) {
    failure = `cannot be read after line ${number}: ${messageOf(error)}`;
  }
  if (damaged.count > 0)
    check.report('unreadable', damaged.first, `${damaged.text} damaged and cannot be read`);
  if (foreign.count > 0)
    check.report('note', foreign.first, `${foreign.text} not from the audit log; ignored`);

  let isGrowing = false;
  if (failure !== undefined || unfinished !== undefined || check.hasUnsealed) {
    await sleep(GROWTH_WAIT_MS);
    isGrowing = (await handle.stat()).size > sizeBefore;
  }
  if (isGrowing) check.report('note', path, 'is being written; its newest records are not covered');
  else if (failure !== undefined) check.report('unreadable', path, failure);
  else if (unfinished !== undefined) check.report('unreadable', unfinished, UNFINISHED);
  check.endRun(isGrowing);
  await emit();
}

const UNFINISHED =
  'the file ends in the middle of a line: it was truncated, or the member was killed during a write (it repairs that at its next start)';

class LineCount {
  count = 0;
  first = '';

  add(place: string): void {
    if (this.count++ === 0) this.first = place;
  }

  get text(): string {
    return this.count === 1 ? 'this line is' : `this line and ${this.count - 1} more are`;
  }
}
