// Member addresses and certificate names, all derived from the release name.

export const CLIENT_PORT = 2379;
export const PEER_PORT = 2380;
/** Metrics and probes, over plain HTTP. */
export const PROBE_PORT = 2381;

/** Certificates include the names of this many members. */
export const MAX_MEMBERS = 9;

export interface Release {
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
  /** The headless Service, if it is not `<name>-headless`. */
  readonly service?: string;
}

const DOMAIN_FLAG = '--kubernetes-cluster-domain=';

/** @param args those of a member's container */
export const clusterDomainIn = (args: readonly string[] = []): string =>
  args.find((one) => one.startsWith(DOMAIN_FLAG))?.slice(DOMAIN_FLAG.length) ?? 'cluster.local';

/** The commands in a member's container connect to this host. */
export const LOCAL_HOST = 'localhost';

export const shortServiceHost = ({
  name,
  namespace,
}: Pick<Release, 'name' | 'namespace'>): string => `${name}.${namespace}.svc`;

export const serviceHost = ({ name, namespace, clusterDomain }: Release): string =>
  `${name}.${namespace}.svc.${clusterDomain}`;

const headlessOf = ({ name, service = `${name}-headless` }: Release): string => service;

export const podHost = (release: Release, ordinal: number | string): string =>
  `${release.name}-${ordinal}.${serviceHost({ ...release, name: headlessOf(release) })}`;

export const podHosts = (release: Release, members: number): string[] =>
  Array.from({ length: members }, (_, ordinal) => podHost(release, ordinal));

/** Server certificate names: the Services and the pods. */
export function serverNames(release: Release): string[] {
  const { name, namespace } = release;
  return [
    LOCAL_HOST,
    '127.0.0.1',
    '::1',
    name,
    `${name}.${namespace}`,
    shortServiceHost(release),
    serviceHost(release),
    serviceHost({ ...release, name: headlessOf(release) }),
    ...podNames(release),
  ];
}

/**
 * Peer certificate names. Members verify the pods' full names, and other tools may use the rest.
 */
export const peerNames = (release: Release): string[] => [
  'localhost',
  ...podNames(release),
  ...podHosts(release, MAX_MEMBERS),
];

/**
 * Short pod names are listed individually, because OpenSSL and Node.js reject a wildcard followed
 * by a single label.
 */
function podNames(release: Release): string[] {
  const { name, namespace, clusterDomain } = release;
  const headless = headlessOf(release);
  const any = `*.${headless}.${namespace}`;
  return [
    ...Array.from({ length: MAX_MEMBERS }, (_, ordinal) => `${name}-${ordinal}.${headless}`),
    any,
    `${any}.svc`,
    `${any}.svc.${clusterDomain}`,
  ];
}

/** `host` is a pod's name or address. */
export function probeUrl(host: string): string {
  const isBareIpv6 = host.includes(':') && !host.startsWith('[');
  return `http://${isBareIpv6 ? `[${host}]` : host}:${PROBE_PORT}`;
}
