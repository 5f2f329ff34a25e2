// Parses --enable-distributed-tracing and the related flags.
import type { FlagReader } from './flag-reader.ts';
import { ConfigError } from './flag-values.ts';

export type TracingConfig = Readonly<NonNullable<ReturnType<typeof tracingConfig>>>;

const MAX_SAMPLES = 1_000_000;

/**
 * Returns undefined if tracing is disabled. As in etcd, the other flags are then not validated.
 * @throws ConfigError
 */
export function tracingConfig(read: FlagReader) {
  if (!read.bool('enable-distributed-tracing')) return undefined;
  // etcd starts with a URL too, although it then exports nothing.
  const address = read.text('distributed-tracing-address').replace(/^https?:\/\/([^/]*).*/, '$1');
  if (address === '')
    throw new ConfigError(
      '--distributed-tracing-address must be HOST:PORT, such as localhost:4317',
    );
  const samplesPerMillion = read.number('distributed-tracing-sampling-rate', 0);
  if (samplesPerMillion > MAX_SAMPLES)
    throw new ConfigError(
      `--distributed-tracing-sampling-rate is in samples per million and must be at most ${MAX_SAMPLES} (set to ${samplesPerMillion})`,
    );
  return {
    /** The OpenTelemetry collector, as HOST:PORT or another gRPC target name. */
    address,
    /** The sampling rate for calls that carry no trace context. */
    samplesPerMillion,
    serviceName: read.text('distributed-tracing-service-name'),
    /** Omitted from traces if empty. */
    instanceId: read.text('distributed-tracing-instance-id'),
  };
}
