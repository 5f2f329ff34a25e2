// Logs in etcd's zap JSON format: level, ts, caller, msg, then the fields.
import { openSync } from 'node:fs';
import { getCallSites } from 'node:util';
import { formatId } from '../../base/ids.ts';
import type { LogFields, Logger } from '../../base/logger.ts';
import { printableLines } from '../../base/printable.ts';
import { writeFully } from '../process/output.ts';
import { BackgroundWrites } from './background-writes.ts';
import { LogSampler } from './log-sampler.ts';
import { formatTimestamp } from './log-timestamp.ts';
import type { LogRotation } from './old-logs.ts';
import { RotatingLog } from './rotating-log.ts';

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];
export type LogFormat = 'json' | 'console';

export interface LoggerOptions {
  /** --log-level */
  readonly level: LogLevel;
  /**
   * --log-outputs: `default` (stderr), `stderr`, `stdout`, `systemd/journal` (treated as stderr),
   * or file paths.
   */
  readonly outputs: readonly string[];
  /** --log-format */
  readonly format: LogFormat;
  /** --enable-log-rotation: applies to file outputs. */
  readonly rotation?: LogRotation | undefined;
}

/** The process-wide logger. */
export interface RootLogger extends Logger {
  /** Only logs the message. The caller must exit. */
  fatal(message: string, fields?: LogFields): void;
}

interface Sink {
  write(line: string): void;
}

/** Stack frames between the caller of `info` and `callerOf`. */
const FRAMES_OF_LOGGER = 3;

class ZapLogger implements RootLogger {
  private readonly threshold: number;
  private readonly format: LogFormat;
  private readonly sinks: readonly Sink[];
  private readonly sampler = new LogSampler();

  constructor(options: LoggerOptions) {
    this.threshold = LOG_LEVELS.indexOf(options.level);
    this.format = options.format;
    this.sinks = openSinks(options.outputs, options.rotation);
  }

  debug(message: string, fields?: LogFields): void {
    if (this.threshold <= 0) this.print('debug', message, fields);
  }

  info(message: string, fields?: LogFields): void {
    if (this.threshold <= 1) this.print('info', message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    if (this.threshold <= 2) this.print('warn', message, fields);
  }

  error(message: string, fields?: LogFields): void {
    if (this.threshold <= 3) this.print('error', message, fields);
  }

  fatal(message: string, fields?: LogFields): void {
    this.print('fatal', message, fields);
  }

  private print(level: LogLevel, message: string, fields: LogFields | undefined): void {
    if (!this.sampler.admits(level, message, performance.now())) return;
    const caller = callerOf();
    const timestamp = formatTimestamp(wallMicros());
    const line =
      this.format === 'json'
        ? jsonLine(level, timestamp, caller, message, fields)
        : consoleLine(level, timestamp, caller, message, fields);
    const safeLine = printableLines(line);
    for (const sink of this.sinks) sink.write(safeLine);
  }
}

/**
 * Opens the outputs.
 * @throws Error if a file cannot be opened or, as in etcd, `default` is combined with other outputs
 */
export function createLogger(options: LoggerOptions): RootLogger {
  return new ZapLogger(options);
}

/** @throws Error if, as in etcd, `default` is combined with other outputs */
export const logFilesOf = (outputs: readonly string[]): string[] =>
  destinationsOf(outputs).filter((one) => typeof one === 'string');

function destinationsOf(outputs: readonly string[]): (number | string)[] {
  const names = outputs.length === 0 ? ['default'] : outputs;
  if (names.length > 1 && names.includes('default'))
    throw new Error('multi logoutput for "default" is not supported yet');
  return names.includes('/dev/null') ? [] : [...new Set(names.map(destinationOf))];
}

function openSinks(outputs: readonly string[], rotation: LogRotation | undefined): Sink[] {
  return destinationsOf(outputs).map((destination) => {
    if (rotation !== undefined && typeof destination === 'string')
      return new RotatingLog(destination, rotation);
    const descriptor = typeof destination === 'string' ? openSync(destination, 'a') : destination;
    const background = new BackgroundWrites();
    const write = (line: string): void => {
      const bytes = Buffer.from(line);
      try {
        if (!background.takes(descriptor, bytes)) writeFully(descriptor, bytes);
      } catch {
        // A closed pipe or a full disk loses the line, and must not stop the server.
      }
    };
    return { write };
  });
}

function destinationOf(output: string): number | string {
  if (output === 'default' || output === 'stderr' || output === 'systemd/journal') return 2;
  return output === 'stdout' ? 1 : output;
}

function jsonLine(
  level: LogLevel,
  timestamp: string,
  caller: string,
  message: string,
  fields: LogFields | undefined,
): string {
  let line =
    `{"level":"${level}","ts":"${timestamp}",` +
    `"caller":${JSON.stringify(caller)},"msg":${JSON.stringify(message)}`;
  if (fields !== undefined) {
    const json = JSON.stringify(fields, toPlain);
    if (json.length > 2) line += `,${json.slice(1, -1)}`;
  }
  return `${line}}\n`;
}

function consoleLine(
  level: LogLevel,
  timestamp: string,
  caller: string,
  message: string,
  fields: LogFields | undefined,
): string {
  const line = `${timestamp}\t${level}\t${caller}\t${message}`;
  const json = fields === undefined ? '{}' : JSON.stringify(fields, toPlain);
  return json === '{}' ? `${line}\n` : `${line}\t${json}\n`;
}

/** Encodes non-JSON values: IDs as in etcd, errors as their message, and bytes as base64. */
function toPlain(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return formatId(value);
  if (value instanceof Error) return value.message;
  if (value instanceof Uint8Array) return value.toBase64();
  if (value instanceof Map) return Object.fromEntries(value as Map<string, unknown>);
  if (value instanceof Set) return [...(value as Set<unknown>)];
  return value;
}

function callerOf(): string {
  const site = getCallSites(FRAMES_OF_LOGGER + 1)[FRAMES_OF_LOGGER];
  return site === undefined ? 'unknown' : shortPlace(site.scriptName, site.lineNumber);
}

/** `directory/file.ts:line`, zap's short caller format. */
export function shortPlace(script: string, line: number): string {
  const slash = script.lastIndexOf('/');
  const start = script.lastIndexOf('/', slash - 1) + 1;
  return `${script.slice(start)}:${line}`;
}

let anchorMicros = performance.timeOrigin * 1000;

/**
 * Wall-clock microseconds from the high-resolution clock, re-anchored when the system time jumps.
 */
function wallMicros(): number {
  const fine = anchorMicros + performance.now() * 1000;
  const coarse = Date.now() * 1000;
  if (Math.abs(fine - coarse) < 20_000) return Math.floor(fine);
  anchorMicros += coarse - fine;
  return coarse;
}
