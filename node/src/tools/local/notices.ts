// The supervisor's messages, and their destinations: the terminal, a log, or the parent of a
// detached start.
import * as fs from 'node:fs';
import { printableLines } from '../../foundation/base/index.ts';

export type Level = 'done' | 'info' | 'warn' | 'error';

export interface NoticeSink {
  notice(level: Level, text: string): void;
}

export class Notices {
  private readonly sinks: NoticeSink[] = [];

  add(sink: NoticeSink): void {
    this.sinks.push(sink);
  }

  /** Reports a success. */
  done(text: string): void {
    this.say('done', text);
  }

  info(text: string): void {
    this.say('info', text);
  }

  warn(text: string): void {
    this.say('warn', text);
  }

  error(text: string): void {
    this.say('error', text);
  }

  private say(level: Level, text: string): void {
    for (const sink of this.sinks) sink.notice(level, printableLines(text));
  }
}

/** Formats a notice with its time and level, for logs and pipes. */
export function plainLine(level: Level, text: string): string {
  const word = level === 'done' ? 'info' : level;
  return `${new Date().toISOString()} ${word.padEnd(5)} ${text.replaceAll('\n', '\n  ')}`;
}

/** Appends to a file. Write errors are ignored, because a full disk must not stop the cluster. */
export function fileSink(path: string): NoticeSink {
  return {
    notice(level, text) {
      try {
        fs.appendFileSync(path, `${plainLine(level, text)}\n`, { mode: 0o600 });
      } catch {
        // There is nowhere to report this.
      }
    },
  };
}
