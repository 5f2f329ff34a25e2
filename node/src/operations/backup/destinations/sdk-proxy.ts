// Azure's and Google's SDKs read the proxy variables themselves, each by its own rules, and would
// also send requests for metadata services to the proxy. The variables are rewritten so that the
// SDKs reach the same decisions as the rest of the program.
import { messageOf } from '../../../foundation/base/index.ts';
import { proxyFor, type ProxySetting } from '../../../foundation/platform/proxy-settings.ts';
import { BackupError } from '../errors.ts';

const METADATA_HOSTS = ['169.254.169.254', 'metadata.google.internal', 'metadata.google.internal.'];

/** @throws BackupError Destination if the variable is not a valid proxy URL */
export function proxyOf(url: string): ProxySetting | undefined {
  const { protocol, hostname, port } = new URL(url);
  try {
    return proxyFor({ protocol, hostname, port: Number(port) || undefined }, process.env);
  } catch (error) {
    throw new BackupError('Destination', messageOf(error));
  }
}

/**
 * Returns the proxy of the endpoint.
 * @throws BackupError Destination
 */
export function prepareProxy(
  endpoint: string,
  loginUrls: readonly string[],
): ProxySetting | undefined {
  const { env } = process;
  if (!Object.keys(env).some((name) => /^(https?|all)_proxy$/i.test(name))) return undefined;
  const direct = new Set((env['no_proxy'] || env['NO_PROXY'] || '').split(/[\s,]+/));
  const own = proxyOf(endpoint);
  for (const url of [endpoint, ...loginUrls]) {
    const proxy = proxyOf(url);
    if (proxy === undefined) direct.add(new URL(url).hostname);
    // The SDKs prefer upper case, and require a scheme.
    else env[proxy.variable.toUpperCase()] = proxy.url.href;
  }
  for (const host of METADATA_HOSTS) direct.add(host);
  env['NO_PROXY'] = env['no_proxy'] = [...direct].filter(Boolean).join(',');
  return own;
}
