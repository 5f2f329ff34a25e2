// Reports whether the audit log can be written, for readiness checks and metrics.
import type { Registry } from 'prom-client';
import type { AuditConfig } from '../../server-flags/index.ts';
import { registerCounter, registerGaugeVec } from '../../telemetry/index.ts';
import type { AuditWriter } from './writer.ts';

/** Returns undefined while writes are succeeding. */
export function failureText({ path }: AuditConfig, { failure }: AuditWriter): string | undefined {
  if (failure === undefined) return undefined;
  const target = path === '-' ? 'standard output' : path;
  return `the audit log cannot be written to ${target}: ${failure.message}`;
}

export function registerAuditMetrics(
  registry: Registry,
  { mode }: AuditConfig,
  writer: AuditWriter,
): void {
  const counters: [name: string, help: string, read: () => number][] = [
    ['records_total', 'Total number of audit records accepted for writing.', () => writer.written],
    [
      'dropped_records_total',
      'Total number of audit records dropped because the write queue was full.',
      () => writer.dropped,
    ],
    [
      'write_failures_total',
      'Total number of failed writes to the audit log.',
      () => writer.failures,
    ],
  ];
  for (const [name, help, read] of counters)
    registerCounter(registry, `binnacle_audit_${name}`, help, read);
  registerGaugeVec(
    registry,
    'binnacle_audit_failing',
    '1 while the audit log cannot be written; `code` is the error, such as ENOSPC.',
    ['mode', 'code'],
    () => {
      const { failure } = writer;
      return [[{ mode, code: failure?.code ?? '' }, failure === undefined ? 0 : 1]];
    },
  );
}
