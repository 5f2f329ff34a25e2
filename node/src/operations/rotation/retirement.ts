// The last step of a rotation: an old CA's clients reconnect, and it is removed for good.
import type { X509Certificate } from 'node:crypto';
import { fingerprintOf } from '../../foundation/pki/index.ts';
import { endMs } from '../../foundation/platform/x509/path.ts';
import { CA_ORGANIZATION } from './authority-state.ts';
import { hasCa, idOf } from './certificates.ts';
import {
  afterGrace,
  finalCas,
  loadedGate,
  namesOf,
  recorded,
  sidesOf,
  restartNotice,
  type Rotation,
} from './rotation-state.ts';
import { keepsOldClients } from './links.ts';
import { ROLES, policyConfigMap } from './names.ts';
import { REINSTATE } from './secrets/observe.ts';
import type { Action, PlanInput, Step } from './step.ts';
import { marksOf, oldCasOf, type Signer } from './trust.ts';

/** Nobody watches an automatic rotation, so it also waits for clients that connect only daily. */
const AUTOMATIC_IDLE_MINUTES = 25 * 60;

export function idleMinutesOf({ kit: { tls }, observed }: PlanInput): number {
  const isAutomatic = tls.issuer === 'self' && observed.authority?.isAutomatic;
  return Math.max(tls.oldCaIdleMinutes, isAutomatic ? AUTOMATIC_IDLE_MINUTES : 0);
}

function oldSigners(rotation: Rotation): Signer[] {
  const isFinal = ({ ca, role, stage }: Signer) => {
    // Members trust every active CA. With tls.pinIssuer, the root that only clients keep must
    // therefore not stay active.
    const isPinned = rotation.kit.tls.pinIssuer && stage === 'active';
    const sides = sidesOf(role).filter((side) => !isPinned || side !== 'client');
    return sides.some((side) => hasCa(finalCas(rotation, side), ca));
  };
  return rotation.trust.signers.filter((one) => one.stage !== 'removed' && !isFinal(one));
}

export function planRemoval(rotation: Rotation): Step | undefined {
  const { kit, observed, offer, trust, isInUse, now } = rotation;
  const old = oldSigners(rotation);
  if (old.length === 0) return undefined;
  const action = removalOf(rotation, old);
  if (!isInUse) return { action };
  const gate = loadedGate(observed, 'every member presents certificates from the new CA');
  const isLinked = keepsOldClients(rotation, offer);
  const notice = isLinked ? undefined : restartNotice(undefined);
  if (observed.policy?.accept === 'server') return { gate, notice, action };
  const used = old.filter(
    ({ ca, role, stage }) => role === 'client' && stage === 'active' && ca.validToDate > now,
  );
  const notBefore = afterGrace(rotation);
  if (used.length === 0) return { gate, notBefore, notice, action };
  const idleMs = 60_000 * idleMinutesOf(rotation);
  const until = new Date(Math.max(...used.map(({ ca }) => endMs(ca))));
  const clients = isLinked || idleMs === 0 ? 'reconnect' : 'report';
  if (used.some((one) => one.clients !== clients)) {
    const signers = trust.signers.map((one): Signer =>
      used.includes(one) ? { ...one, clients } : one,
    );
    const announce = recorded('announce-old-ca', { ...trust, signers }, used);
    return {
      gate,
      ...(used.some((one) => !one.clients) && { notBefore }),
      ...(kit.tls.rotateInBackground &&
        isLinked &&
        idleMs > 0 && { inBackground: { idleMs, until } }),
      notice,
      action: announce,
    };
  }
  return {
    gate: { ...gate, oldCas: oldCasOf(trust).oldCas },
    clients: { idleMs, until },
    notice,
    action,
  };
}

/** After a rollback, a CA that was announced as old can be the current one again. */
export function planReturn(rotation: Rotation): Step | undefined {
  const { trust } = rotation;
  const old = oldSigners(rotation);
  const back = trust.signers.filter(
    (one) => one.clients && one.stage === 'active' && !old.includes(one),
  );
  if (back.length === 0) return undefined;
  const signers = trust.signers.map((one) =>
    back.includes(one) ? { ...one, clients: undefined } : one,
  );
  return { action: recorded('record-ca', { ...trust, signers }, back) };
}

function removalOf(rotation: Rotation, old: readonly Signer[]): Action {
  const { trust } = rotation;
  const kept = trust.signers.filter((one) => !old.includes(one));
  const stillTrusted = ROLES.flatMap((role) => finalCas(rotation, role));
  // A CA of the user that was withdrawn before it signed anything can be offered again.
  const removed = old
    .filter(({ ca, stage }) => stage === 'active' || ca.subject.includes(CA_ORGANIZATION))
    .filter(({ ca }) => !hasCa(stillTrusted, ca))
    .map((one): Signer => ({ ...one, stage: 'removed' }));
  return recorded('end-rotation', { ...trust, signers: [...kept, ...removed] }, old);
}

/** Only an annotation reinstates a CA. A setting would apply again in a rollback. */
export function planRetired({ kit, observed }: PlanInput, cas: readonly X509Certificate[]): Action {
  const { trust, reinstated } = observed;
  const names = namesOf(cas);
  const [id = ''] = cas.map((ca) => idOf(ca).slice(0, 8));
  if (reinstated !== id)
    return {
      kind: 'fail',
      message:
        `the issuer signs with CA ${names}, which was retired; members keep their current certificates. Switch to another CA. ` +
        `If its key is safe and you want to use it again, run "kubectl -n ${kit.namespace} annotate --overwrite configmap ${policyConfigMap(kit)} ${REINSTATE}=${id}"`,
    };
  // Older records list a CA by its fingerprint too.
  const marks = cas.flatMap((ca) => [...marksOf(ca), fingerprintOf(ca)]);
  return {
    kind: 'reinstate',
    cas: names,
    trust: {
      serial: trust.serial + 1,
      signers: trust.signers.filter(({ ca }) => !hasCa(cas, ca)),
      retiredCas: trust.retiredCas.filter((mark) => !marks.includes(mark)),
      reinstatements: trust.reinstatements + 1,
    },
  };
}
