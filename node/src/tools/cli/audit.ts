// `binnacle audit`: verifies and prints the logs that --audit-log-path writes.
import { once } from 'node:events';
import { styleText } from 'node:util';
import { printable } from '../../foundation/base/index.ts';
import type { AuditFinding, VerifiedSpan } from '../../store/accounting/index.ts';
import { verifyLogs, type AuditVerdict } from '../../store/accounting/audit/verify.ts';
import type { Program } from '../terminal/commands.ts';
import { UsageError } from '../terminal/errors.ts';

const PATHS = '<file or directory>…';
const TAKES =
  'Accepts the files of one or more logs in any order, including rotated and compressed files, or their directory';

export const AUDIT: Program = {
  name: 'binnacle audit',
  summary: 'Verify and print the audit logs of members.',
  flags: [],
  commands: [
    {
      name: 'verify',
      parameters: PATHS,
      summary: 'Verify that no audit record is missing or modified',
      description: `${TAKES}. Prints the range that was verified, and exits with status 1 unless the log is proven complete.`,
      examples: ['binnacle audit verify /var/log/binnacle'],
      run: verify,
    },
    {
      name: 'print',
      parameters: PATHS,
      summary: 'Print audit records as JSON, one per line',
      description: `${TAKES}. Exits with status 1 if any record cannot be read.`,
      examples: ['binnacle audit print audit.log'],
      run: print,
    },
  ],
};

function assertSome(command: string, paths: readonly string[]): void {
  if (paths.length === 0)
    throw new UsageError(
      `${command} needs log files, such as audit.log audit-*.log, or their directory`,
    );
}

async function print(paths: readonly string[]): Promise<void> {
  assertSome('print', paths);
  const { findings } = await verifyLogs(paths, async (line) => {
    const text = printable(Buffer.from(line, 'latin1').toString());
    if (!process.stdout.write(`${text}\n`)) await once(process.stdout, 'drain');
  });
  for (const finding of findings) process.stderr.write(`${findingLine(finding, process.stderr)}\n`);
  if (findings.some(({ kind }) => kind === 'unreadable')) process.exitCode = 1;
}

async function verify(paths: readonly string[]): Promise<void> {
  assertSome('verify', paths);
  const verdict = await verifyLogs(paths);
  process.stdout.write(`${reportLines(verdict).join('\n')}\n`);
  if (verdict.findings.some(({ kind }) => kind !== 'note')) process.exitCode = 1;
}

function findingLine({ kind, place, text }: AuditFinding, stream: NodeJS.WriteStream): string {
  const mark =
    kind === 'note'
      ? styleText('cyan', 'note ', { stream })
      : styleText('red', 'WRONG', { stream });
  return `${mark}  ${printable(`${place}: ${text}`)}`;
}

function reportLines({ findings, spans }: AuditVerdict): string[] {
  const lines = findings.map((finding) => findingLine(finding, process.stdout));
  const problems = findings.filter(({ kind }) => kind !== 'note').length;
  if (problems === 0) return [...lines, ...spans.flatMap(spanLines)];
  const count = `${problems} ${problems === 1 ? 'problem' : 'problems'}`;
  return [...lines, styleText('red', `Verification failed: ${count}.`)];
}

function spanLines(span: VerifiedSpan): string[] {
  const { member, firstSeq, firstTime, lastSeq, lastTime, hash } = span;
  const covered = `records ${firstSeq} to ${lastSeq} of ${member}, from ${firstTime} to ${lastTime}`;
  const later = span.isStopped
    ? 'if the member was started again'
    : 'since the log does not end with a shutdown (the member is running or was killed, or the end was removed)';
  const notCovered = [
    ...(firstSeq > 1 ? [`records 1 to ${firstSeq - 1}, which are not in these files`] : []),
    ...(span.uncleanStops > 0 ? ['records lost in the unclean shutdowns noted above'] : []),
    `any records after ${lastSeq}, ${later}`,
  ];
  return [
    `${styleText('green', 'Nothing is missing or changed')} in ${printable(covered)}.`,
    ...notCovered.map((text) => `Not covered: ${text}.`),
    `Ends with record ${lastSeq}, hash ${hash}`,
  ];
}
