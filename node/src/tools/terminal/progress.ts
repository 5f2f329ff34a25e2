// A one-line progress indicator for long transfers, erased when they finish. It uses stderr,
// because stdout is for results.
import type { WriteStream } from 'node:tty';
import { ageText, sizeText } from '../../foundation/base/index.ts';

const FIRST_MS = 500;
const INTERVAL_MS = 200;
const LOG_INTERVAL_MS = 5_000;
const ERASE_LINE = '\r\x1b[K';

export interface CopyOptions {
  /** For example `saving snapshot.db`. */
  readonly title: string;
  /** Undefined or 0 if unknown. */
  readonly totalBytes?: number | undefined;
  /** Bytes already transferred by an earlier attempt. */
  readonly fromBytes?: number;
  readonly terminal?: Pick<WriteStream, 'isTTY' | 'write'>;
}

/**
 * Passes the stream through and shows its progress. Shows nothing without a terminal or for short
 * transfers.
 */
export async function* withProgress<Bytes extends Uint8Array>(
  content: AsyncIterable<Bytes>,
  { title, totalBytes = 0, fromBytes = 0, terminal = process.stderr }: CopyOptions,
): AsyncGenerator<Bytes, void, undefined> {
  if (!terminal.isTTY) return yield* content;
  const beganMs = performance.now();
  let bytes = fromBytes;
  let nextMs = beganMs + FIRST_MS;
  let isShown = false;
  try {
    for await (const piece of content) {
      bytes += piece.length;
      const nowMs = performance.now();
      if (nowMs >= nextMs) {
        const perSecond = ((bytes - fromBytes) * 1000) / (nowMs - beganMs);
        terminal.write(`${ERASE_LINE}${title}: ${progressText(bytes, totalBytes, perSecond)}`);
        nextMs = nowMs + INTERVAL_MS;
        isShown = true;
      }
      yield piece;
    }
  } finally {
    if (isShown) terminal.write(ERASE_LINE);
  }
}

/** `1.2 GB of 3.4 GB, 35 %, 80 MB/s, 28 s left` */
function progressText(bytes: number, totalBytes: number, perSecond: number): string {
  const speed = `${sizeText(Math.round(perSecond))}/s`;
  if (totalBytes <= 0) return `${sizeText(bytes)}, ${speed}`;
  // The total is only an estimate.
  const percent = Math.min(99, Math.floor((bytes * 100) / totalBytes));
  const leftSeconds = Math.ceil(Math.max(0, totalBytes - bytes) / Math.max(1, perSecond));
  const left = ageText(leftSeconds * 1000, 'short');
  return `${sizeText(bytes)} of ${sizeText(totalBytes)}, ${percent} %, ${speed}, ${left} left`;
}

/** For work that stops before its counter is complete. */
export function eraseProgress(): void {
  if (process.stderr.isTTY) process.stderr.write(ERASE_LINE);
}

/** Reports a step on standard error, replacing a progress line. */
export function note(line: string): void {
  process.stderr.write(`${process.stderr.isTTY ? ERASE_LINE : ''}${line}\n`);
}

/**
 * Shows how many items are done: in place on a terminal, and otherwise as an occasional line, for
 * the log of a Job.
 */
export function counter(
  title: string,
  terminal: Pick<WriteStream, 'isTTY' | 'write'> = process.stderr,
): (done: number, total: number) => void {
  const intervalMs = terminal.isTTY ? INTERVAL_MS : LOG_INTERVAL_MS;
  let nextMs: number | undefined;
  return (done, total) => {
    const nowMs = performance.now();
    nextMs ??= nowMs + intervalMs;
    if (done < total && nowMs < nextMs) return;
    nextMs = done < total ? nowMs + intervalMs : undefined;
    const text = `${title}: ${done} of ${total}, ${Math.floor((done * 100) / total)} %`;
    if (terminal.isTTY) terminal.write(done < total ? `${ERASE_LINE}${text}\r` : ERASE_LINE);
    else if (done < total) terminal.write(`${text}\n`);
  };
}
