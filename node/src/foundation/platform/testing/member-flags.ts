// The command line of a member in a test cluster, for Binnacle and etcd alike.
import type { CertificateFiles } from './certificates.ts';

/** @param tls enables mutual TLS for clients and peers */
export function memberFlags(
  {
    name,
    dataDir,
    clientUrl,
    peerUrl,
  }: Record<'name' | 'dataDir' | 'clientUrl' | 'peerUrl', string>,
  initialCluster: string,
  state: 'new' | 'existing',
  tls?: Pick<CertificateFiles, 'caFile' | 'serverCertFile' | 'serverKeyFile'>,
): string[] {
  const secured = (prefix: string): string[] =>
    tls === undefined
      ? []
      : [
          ...[`--${prefix}cert-file`, tls.serverCertFile, `--${prefix}key-file`, tls.serverKeyFile],
          ...[`--${prefix}trusted-ca-file`, tls.caFile, `--${prefix}client-cert-auth`],
        ];
  return [
    ...['--name', name, '--data-dir', dataDir],
    ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
    ...['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
    ...['--initial-cluster', initialCluster, '--initial-cluster-state', state],
    ...['', 'peer-'].flatMap(secured),
  ];
}
