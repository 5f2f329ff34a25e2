// The server's logging, metrics, tracing and audit flags.
import { group, type FlagSpec } from './flag-group.ts';

export const OBSERVABILITY_FLAGS: readonly FlagSpec[] = [
  ...group('Logging and profiling', [
    ['logger', 'string', 'zap', "Only 'zap' is supported."],
    ['log-outputs', 'list', 'default', "Log destinations: 'stdout', 'stderr' or file paths."],
    [
      'log-level',
      'string',
      'info',
      'Lowest severity to log: debug, info, warn, error, panic or fatal.',
    ],
    ['log-format', 'string', 'json', 'Log format: json or console.'],
    [
      'enable-log-rotation',
      'bool',
      'false',
      'Rotate the log file. --log-outputs must contain exactly one file.',
    ],
    [
      'log-rotation-config-json',
      'string',
      '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
      'Log rotation settings: maxsize (MB per file), maxage (days to retain; 0 is unlimited), maxbackups (files to retain; 0 is unlimited), localtime (use local time in file names) and compress (gzip).',
    ],
    [
      'enable-pprof',
      'bool',
      'false',
      'Serve runtime profiles at /debug/pprof/ on the client URLs.',
    ],
    [
      'metrics',
      'string',
      'basic',
      "Level of detail: 'basic', or 'extensive' to add a latency histogram for each gRPC method.",
    ],
    [
      'usage-depth',
      'number',
      '2',
      'Number of key segments in the prefixes that usage is tracked by; /registry/pods/ has two (0 disables usage tracking for both prefixes and clients).',
    ],
    [
      'metrics-public-prefixes',
      'bool',
      'false',
      'Show key prefixes in /metrics to every caller. By default, only callers who may read every key see them.',
    ],
    [
      'enforce-limits',
      'bool',
      'true',
      'Enforce the rate limits and quotas set with `binnacle limits`.',
    ],
    [
      'listen-metrics-urls',
      'list',
      '',
      'Additional URLs that serve only /metrics and the health endpoints.',
    ],
    [
      'enable-distributed-tracing',
      'bool',
      'false',
      'Send request traces to an OpenTelemetry collector.',
    ],
    [
      'distributed-tracing-address',
      'string',
      'localhost:4317',
      'Address of the OpenTelemetry collector (OTLP over gRPC), as HOST:PORT.',
    ],
    [
      'distributed-tracing-service-name',
      'string',
      'etcd',
      'Service name in traces. Use the same name on all members.',
    ],
    [
      'distributed-tracing-instance-id',
      'string',
      '',
      'Instance ID that identifies this member in traces.',
    ],
    [
      'distributed-tracing-sampling-rate',
      'number',
      '0',
      'Number of requests to trace per million, among those that carry no trace context.',
    ],
  ]),
  ...group('Audit log', [
    ['audit-log-path', 'string', '', "Path to the audit log file, or '-' for standard output."],
    [
      'audit-policy-file',
      'string',
      '',
      'Path to the YAML audit policy, which is reloaded when it changes. By default, all requests except lease renewals and health checks are logged, without values.',
    ],
    [
      'audit-log-mode',
      'string',
      'batch',
      "Audit mode: 'batch', or 'blocking' to respond only after the record is on disk.",
    ],
    ['audit-log-maxsize', 'number', '100', 'Size at which the audit log is rotated, in megabytes.'],
    [
      'audit-log-maxage',
      'number',
      '0',
      'Maximum number of days to retain rotated audit logs (0 is unlimited).',
    ],
    [
      'audit-log-maxbackup',
      'number',
      '0',
      'Maximum number of rotated audit logs to retain (0 is unlimited).',
    ],
    ['audit-log-compress', 'bool', 'false', 'Compress rotated audit logs with gzip.'],
  ]),
];
