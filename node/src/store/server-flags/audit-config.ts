// Parses --audit-log-path and the related flags.
import type { LogRotation } from '../../foundation/platform/index.ts';
import type { FlagReader } from './flag-reader.ts';
import { ConfigError, type FlagValues } from './flag-values.ts';

const BYTES_PER_MEGABYTE = 1024 * 1024;

export interface AuditConfig {
  /** `-` for standard output. */
  readonly path: string;
  /** '' for the default policy. */
  readonly policyFile: string;
  readonly mode: 'blocking' | 'batch';
  readonly rotation: LogRotation;
}

/**
 * Returns undefined if audit logging is disabled.
 * @throws ConfigError
 */
export function auditConfig(read: FlagReader, values: FlagValues): AuditConfig | undefined {
  const path = read.text('audit-log-path');
  const given = [...values.keys()].filter((name) => name.startsWith('audit-'));
  if (path === '') {
    const [stray] = given;
    if (stray === undefined || given.every((name) => values.get(name) === '')) return undefined;
    throw new ConfigError(
      `--${stray} requires --audit-log-path; set it to a file, or to - for standard output`,
    );
  }
  const isStandardOutput = path === '-' || path === 'stdout';
  const ofFiles = given.find((name) => /-(maxsize|maxage|maxbackup|compress)$/.test(name));
  if (isStandardOutput && ofFiles !== undefined)
    throw new ConfigError(
      `--${ofFiles} applies only to files, but --audit-log-path is standard output; remove one of the two flags`,
    );
  return {
    path: isStandardOutput ? '-' : path,
    policyFile: read.text('audit-policy-file'),
    mode: read.choice('audit-log-mode', ['batch', 'blocking']),
    rotation: {
      maxSizeBytes: read.number('audit-log-maxsize', 1) * BYTES_PER_MEGABYTE,
      maxAgeDays: read.number('audit-log-maxage', 0),
      maxBackups: read.number('audit-log-maxbackup', 0),
      usesLocalTime: false,
      compresses: read.bool('audit-log-compress'),
    },
  };
}
