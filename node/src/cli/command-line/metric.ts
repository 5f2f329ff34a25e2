// One number of a member's /metrics, which stand on its port for clients unless --listen-metrics-urls moves them.
import type { TlsOptions } from '../../client/index.ts';
import { readPem } from '../../client/tls-credentials.ts';
import { getText } from '../../platform/http.ts';

/** @param endpoint as given with --endpoints @throws Error when the member does not tell */
export async function readMetric(
  name: string,
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<number> {
  const base = endpoint.includes('://') ? endpoint : `${tls ? 'https' : 'http'}://${endpoint}`;
  const url = new URL('/metrics', base);
  const metrics = await getText(url, {
    timeout: timeoutMs,
    ...readPem(tls?.load?.() ?? tls ?? {}),
    rejectUnauthorized: tls?.insecureSkipVerify !== true,
    ...(tls?.serverName && { servername: tls.serverName }),
  });
  const line = metrics.split('\n').find((one) => one.startsWith(`${name} `));
  if (line === undefined) throw new Error(`could not find ${name} at ${url.href}`);
  return Number(line.slice(name.length));
}
