// Discovers the members from DNS SRV records for --discovery-srv.
import type { Logger } from '../../../foundation/base/index.ts';
import { resolver } from '../../../foundation/platform/dns/resolver.ts';
import {
  ConfigError,
  findAddress,
  withAddress,
  type FindAddress,
  type ServerConfig,
} from '../../server-flags/index.ts';

interface Dns {
  readonly resolveSrv: (
    query: string,
  ) => Promise<readonly { readonly name: string; readonly port: number }[]>;
  readonly findAddress: FindAddress;
}

/**
 * Returns the members in --initial-cluster format. Records contain host names, so this member is
 * matched by resolved address.
 * @throws ConfigError if no record is found
 */
export async function clusterFromSrv(
  config: Pick<ServerConfig, 'name' | 'advertisePeerUrls' | 'discoverySrv' | 'discoverySrvName'>,
  logger: Logger,
  dns: Dns = { resolveSrv: (query) => resolver.srv(query), findAddress },
): Promise<string> {
  const suffix = config.discoverySrvName === '' ? '' : `-${config.discoverySrvName}`;
  const placeOf = (url: string): Promise<string> => withAddress(url, dns.findAddress);
  const own = await Promise.all(config.advertisePeerUrls.map(placeOf));
  const found: string[] = [];
  const problems: string[] = [];
  for (const [service, scheme] of [
    [`etcd-server-ssl${suffix}`, 'https'],
    [`etcd-server${suffix}`, 'http'],
  ] as const) {
    const query = `_${service}._tcp.${config.discoverySrv}`;
    try {
      const urls = (await dns.resolveSrv(query)).map(
        ({ name, port }) => `${scheme}://${name.replace(/\.$/, '')}:${port}`,
      );
      for (const [index, place] of (await Promise.all(urls.map(placeOf))).entries())
        found.push(`${own.includes(place) ? config.name : found.length}=${urls[index]}`);
    } catch (error) {
      problems.push(`${query}: ${String(error)}`);
    }
  }
  if (found.length === 0) {
    throw new ConfigError(
      `--discovery-srv ${config.discoverySrv}: no members found (${problems.join('; ')})`,
    );
  }
  logger.info('discovered members in SRV records', { members: found });
  return found.join(',');
}
