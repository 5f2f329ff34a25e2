// Reads a member's /metrics, which is served on the client port unless --listen-metrics-urls moves
// it.
import type { TlsOptions } from '../client/index.ts';
import { parseEndpoint } from '../client/endpoint-url.ts';
import { TlsContext } from '../client/tls-credentials.ts';
import { getText } from '../platform/http.ts';
import { STATES_PATH, stateReportIn, type StateReport } from '../wire/member-states.ts';
import { samplesIn } from '../client/metrics-text.ts';

/**
 * @param endpoint as passed to --endpoints @throws Error if the member does not report the metric
 */
export async function readMetric(
  name: string,
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<number> {
  const [sample] = samplesIn(await readMetrics(endpoint, tls, timeoutMs), name);
  if (sample === undefined) throw new Error(`could not find ${name} in the metrics of ${endpoint}`);
  return sample.value;
}

export const readMetrics = (
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<string> => readPage('/metrics', endpoint, tls, timeoutMs);

/** Undefined for etcd and older versions. */
export const readStates = (
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<StateReport | undefined> =>
  readPage(STATES_PATH, endpoint, tls, timeoutMs).then(stateReportIn);

export async function readPage(
  path: string,
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<string> {
  const { target, isSecure, isSocket } = parseEndpoint(endpoint, tls !== undefined);
  const url = new URL(`${isSecure ? 'https' : 'http'}://${isSocket ? 'localhost' : target}${path}`);
  return getText(url, {
    ...(isSocket && { socketPath: target }),
    timeout: timeoutMs,
    ...(url.protocol === 'https:' && { secureContext: new TlsContext(tls ?? {}).current() }),
    rejectUnauthorized: tls?.insecureSkipVerify !== true,
    ...(tls?.serverName && { servername: tls.serverName }),
  });
}
