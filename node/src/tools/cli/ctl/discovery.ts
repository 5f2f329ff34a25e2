// --discovery-srv: finds endpoints through DNS SRV records (etcd: client/pkg/srv).
import { messageOf } from '../../../foundation/base/index.ts';
import { resolver } from '../../../foundation/platform/dns/resolver.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';

export const DISCOVERY_FLAGS: readonly FlagSpec[] = [
  {
    ...textFlag('discovery-srv', '', 'Find the endpoints in the SRV records of this domain.'),
    short: 'd',
  },
  textFlag('discovery-srv-name', '', 'Service name suffix to use in the SRV query.'),
  boolFlag('insecure-discovery', 'Accept endpoints without TLS from SRV records.', true),
];

type Resolve = (
  query: string,
) => Promise<readonly { readonly name: string; readonly port: number }[]>;

/**
 * Returns client URLs, TLS first, or undefined if no domain is set.
 * @throws Error if none are found
 */
export async function discoveredEndpoints(
  flags: Flags,
  resolve: Resolve = (query) => resolver.srv(query),
): Promise<string[] | undefined> {
  const domain = flags.text('discovery-srv');
  if (domain === '') return undefined;
  const suffix = flags.text('discovery-srv-name') && `-${flags.text('discovery-srv-name')}`;
  const services = [
    [`_etcd-client-ssl${suffix}._tcp.${domain}`, 'https'],
    [`_etcd-client${suffix}._tcp.${domain}`, 'http'],
  ] as const;
  const problems: string[] = [];
  const urls: string[] = [];
  for (const [query, scheme] of services) {
    try {
      const records = await resolve(query);
      urls.push(
        ...records.map(({ name, port }) => `${scheme}://${name.replace(/\.$/, '')}:${port}`),
      );
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  const found = flags.bool('insecure-discovery') ? urls : urls.filter(isSecure);
  if (found.length > 0) return found;
  const reason =
    urls.length > 0 ? 'none of the discovered endpoints uses TLS' : problems.join('; ');
  throw new Error(`--discovery-srv ${domain}: no endpoints found (${reason})`);
}

function isSecure(url: string): boolean {
  if (url.startsWith('https://')) return true;
  process.stderr.write(`ignoring discovered insecure endpoint ${JSON.stringify(url)}\n`);
  return false;
}

/** The name that server certificates must contain; undefined to use each endpoint's host name. */
export function discoveredServerName(flags: Flags): string | undefined {
  const domain = flags.text('discovery-srv');
  return domain === '' || flags.bool('insecure-discovery') ? undefined : domain;
}
