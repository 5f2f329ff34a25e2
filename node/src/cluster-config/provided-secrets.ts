// The user's own TLS Secrets, as tls.provided names them.
import type { KitTls } from '../kubernetes/index.ts';
import { USUAL_TLS_KEYS as USUAL, type TlsKeys } from '../kubernetes/tls-keys.ts';
import type { ClusterConfig } from './shape.ts';

type Provided = ClusterConfig['tls']['provided'];

/** One for each role, so a name can repeat. Mirrors binnacle.providedSecrets in the chart. */
export const providedSecrets = ({ serverSecret, peerSecret, clientSecret }: Provided): string[] => [
  serverSecret,
  peerSecret,
  clientSecret,
];

const isUsual = ({ certificate, key, ca }: TlsKeys): boolean =>
  certificate === USUAL.certificate && key === USUAL.key && ca === USUAL.ca;

/** Jobs restart when kit.json changes, so it has only the names that differ from the defaults. */
export function withoutUsualKeys(provided: Provided): NonNullable<KitTls['provided']> {
  const { serverKeys, peerKeys, clientKeys, ...secrets } = provided;
  return {
    ...secrets,
    ...(!isUsual(serverKeys) && { serverKeys }),
    ...(!isUsual(peerKeys) && { peerKeys }),
    ...(!isUsual(clientKeys) && { clientKeys }),
  };
}
