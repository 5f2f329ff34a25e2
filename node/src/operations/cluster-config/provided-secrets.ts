// The user's own TLS Secrets, as tls.provided names them.
import { USUAL_TLS_KEYS as USUAL, type TlsKeys } from '../kubernetes/index.ts';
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

type Keys = 'serverKeys' | 'peerKeys' | 'clientKeys';

/** The names of a Secret's entries are absent if they are the usual ones. */
export type ProvidedSecrets = Readonly<Omit<Provided, Keys> & Partial<Pick<Provided, Keys>>>;

/** Jobs restart when kit.json changes, so it has only the names that differ from the defaults. */
export function withoutUsualKeys(provided: Provided): ProvidedSecrets {
  const { serverKeys, peerKeys, clientKeys, ...secrets } = provided;
  return {
    ...secrets,
    ...(!isUsual(serverKeys) && { serverKeys }),
    ...(!isUsual(peerKeys) && { peerKeys }),
    ...(!isUsual(clientKeys) && { clientKeys }),
  };
}
