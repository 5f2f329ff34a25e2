// Reads a member's /metrics, which is served on the client port unless --listen-metrics-urls moves
// it.
import type { TlsOptions } from './options.ts';
import { parseEndpoint } from './endpoint-url.ts';
import { TlsContext } from './tls-credentials.ts';
import { getText } from '../platform/http.ts';
import { STATES_PATH, stateReportIn, type StateReport } from '../wire/member-states.ts';
import { samplesIn } from './metrics-text.ts';

/** The endpoint is as passed to --endpoints. */
type Source = [endpoint: string, tls: TlsOptions | undefined, timeoutMs: number];

/** @throws Error if the member does not report the metric */
export async function readMetric(name: string, ...source: Source): Promise<number> {
  const [sample] = samplesIn(await readMetrics(...source), name);
  if (sample === undefined)
    throw new Error(`could not find ${name} in the metrics of ${source[0]}`);
  return sample.value;
}

export const readMetrics = (...source: Source): Promise<string> => readPage('/metrics', ...source);

/** Undefined for etcd. */
export const readStates = (...source: Source): Promise<StateReport | undefined> =>
  readPage(STATES_PATH, ...source).then(stateReportIn);

/** Major and minor, such as 3.6. Undefined until the members have agreed on one. */
export const readClusterVersion = (...source: Source): Promise<string | undefined> =>
  readPage('/version', ...source).then((text) => /"etcdcluster":"(\d+\.\d+)/.exec(text)?.[1]);

export async function readPage(path: string, ...source: Source): Promise<string> {
  const [endpoint, tls, timeoutMs] = source;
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
