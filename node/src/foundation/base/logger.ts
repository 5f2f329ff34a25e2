// Structured logging. The implementation (platform/log/logger.ts) writes zap's JSON format, which
// test harnesses and log shippers parse.

export type LogFields = Readonly<Record<string, unknown>>;

export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  /** For conditions that need operator action. A healthy run logs no errors. */
  error(message: string, fields?: LogFields): void;
}

export const SILENT_LOGGER: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
};
