// A rotation under way, and the gates and records that its steps share.
import type { X509Certificate } from 'node:crypto';
import { fingerprintOf } from '../../foundation/pki/index.ts';
import { caName, leafCertificate, leafFingerprint, readableCertificates } from './certificates.ts';
import type { MemberConditions } from './gates.ts';
import type { Offer } from './issuers/offer.ts';
import { ROLES, type Role } from './names.ts';
import type { Action, Observed, PlanInput } from './step.ts';
import { isRetired, type Signer, type Trust } from './trust.ts';

/** The roles whose certificates meet in a handshake. Peers can have a CA that clients do not. */
export const sidesOf = (role: Role): readonly Role[] =>
  role === 'peer' ? [role] : ['server', 'client'];

export interface Rotation extends PlanInput {
  readonly offer: Offer;
  /** The recorded trust, with the offered CAs added. */
  readonly trust: Trust;
  /** Whether members use the certificates, and so must confirm each step. */
  readonly isInUse: boolean;
}

/** What the role's ca.crt contains when no rotation is under way. */
export function finalCas({ offer, observed, trust }: Rotation, role: Role): X509Certificate[] {
  const own = role === 'peer' ? [] : readableCertificates(observed.trustBundle);
  const cas = sidesOf(role).flatMap((side) => offer[side].cas);
  return [...cas, ...offer[role].alsoTrusted, ...own].filter((ca) => !isRetired(trust, ca));
}

export function recorded(
  kind: Extract<Action, { trust: Trust }>['kind'],
  trust: Trust,
  changed: readonly Signer[],
): Extract<Action, { trust: Trust }> {
  const cas = namesOf(changed.map(({ ca }) => ca));
  return { kind, trust: { ...trust, serial: trust.serial + 1 }, cas };
}

export const namesOf = (cas: readonly X509Certificate[]): string =>
  [...new Set(cas.map(caName))].join(' and ');

export function trustGate({ leaves }: Observed): MemberConditions {
  const trustOf = (role: Role) => readableCertificates(leaves[role]?.bundle).map(fingerprintOf);
  return {
    title: 'every member trusts the old CA and the new one',
    trusts: { server: trustOf('server'), peer: trustOf('peer') },
    onlyRunning: [leaves.server, leaves.peer].some((leaf) => leafCertificate(leaf) === undefined),
  };
}

/** Requires the members to have loaded the current Secrets. */
export function loadedGate(observed: Observed, title: string): MemberConditions {
  const { server, peer } = observed.leaves;
  const leaves = { server: leafFingerprint(server), peer: leafFingerprint(peer) };
  return { ...trustGate(observed), title, leaves };
}

/**
 * The reconciler cannot check when kubelets deliver Secrets to clients, so it waits for a grace
 * period.
 */
export function afterGrace({ observed, clientGraceMs }: PlanInput): Date {
  const written = ROLES.map((role) => observed.leaves[role]?.writtenAt?.getTime() ?? 0);
  return new Date(Math.max(...written) + clientGraceMs);
}

const READ_ONCE =
  "applications that read ca.crt only at startup, such as kube-apiserver and other users of etcd's Go client,";

/** Tells the operator to restart applications, for a new CA that the old one cannot sign. */
export const restartNotice = (switchAt: Date | undefined): string =>
  switchAt === undefined
    ? `the old CA has not signed the new one, so ${READ_ONCE} cannot reconnect if they started before this rotation; restart them now`
    : `the old CA cannot sign the new one, so ${READ_ONCE} must restart before ${switchAt.toISOString()}`;
