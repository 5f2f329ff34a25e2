// Object names and certificate specifications of a release.
import { peerCommonName } from '../../foundation/base/index.ts';
import type { KitFile } from '../cluster-config/index.ts';
import { USUAL_TLS_KEYS, peerNames, serverNames, type TlsKeys } from '../kubernetes/index.ts';
import type { WantedLeaf } from '../../foundation/pki/index.ts';

/** `server` is presented to clients, `peer` to other members, and `client` by users. */
export const ROLES = ['server', 'peer', 'client'] as const;
export type Role = (typeof ROLES)[number];

type Named = Pick<KitFile, 'name'>;

/** With authentication enabled, the common name is the user name. */
const CLIENT_NAME = 'root';

export function byRole<T>(valueOf: (role: Role) => T): Record<Role, T> {
  return { server: valueOf('server'), peer: valueOf('peer'), client: valueOf('client') };
}

/** The Secrets that members and clients mount. */
export const secretNames = ({ tls }: KitFile): Record<Role, string> =>
  byRole((role) => tls[`${role}Secret`]);

/** The Secrets that cert-manager or the user supply, and that the reconciler copies from. */
export const sourceNames = ({ name, tls }: KitFile): Record<Role, string> =>
  byRole((role) => tls.provided?.[`${role}Secret`] ?? `${name}-${role}-issued`);

/** The names of the entries in the role's source Secret. */
export const sourceKeys = ({ tls }: KitFile, role: Role): TlsKeys =>
  tls.provided?.[`${role}Keys`] ?? USUAL_TLS_KEYS;

/**
 * The Secret of the probe certificate. cert-manager reissues it in each run of the reconciler,
 * which shows the CA that it would sign with next.
 */
export const probeSecret = ({ name }: KitFile): string => `${name}-probe-issued`;

export const authoritySecret = ({ name }: KitFile): string => `${name}-ca`;
export const caCopySecret = ({ name }: KitFile): string => `${name}-ca-copy`;
export const policyConfigMap = ({ name }: Named): string => `${name}-tls`;
export const policyCopyConfigMap = ({ name }: KitFile): string => `${name}-tls-copy`;

export function wantedLeaves(kit: KitFile): Record<Role, WantedLeaf> {
  const lifetimeDays = kit.tls.certificateLifetimeDays;
  return {
    server: {
      commonName: `${kit.name}-server`,
      subjectNames: [...new Set([...serverNames(kit), ...kit.tls.extraSans])],
      usages: ['server', 'client'],
      lifetimeDays,
    },
    peer: {
      commonName: peerCommonName(kit.name),
      subjectNames: peerNames(kit),
      usages: ['server', 'client'],
      lifetimeDays,
    },
    client: { commonName: CLIENT_NAME, subjectNames: [], usages: ['client'], lifetimeDays },
  };
}
