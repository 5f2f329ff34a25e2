// A primary and its standby trust each other's clients through one bundle with the built-in CAs of
// both. A client certificate from a new CA would be rejected at the other site until its bundle
// lists that CA. The reconciler cannot see that site, so its own copy of the bundle is the signal.
import { CA_ORGANIZATION } from './authority-state.ts';
import { caName, hasCa, readableCertificates } from './certificates.ts';
import type { Rotation } from './rotation-state.ts';
import type { Action } from './step.ts';
import { isRetired } from './trust.ts';

/** Returns undefined if the next built-in CA may start to sign. */
export function awaitSharedBundle({ kit, observed, trust, now }: Rotation): Action | undefined {
  const { issuer, mode, trustBundle } = kit.tls;
  const [current] = readableCertificates(observed.authority?.current.certificate);
  const [next] = readableCertificates(observed.authority?.next?.pair.certificate);
  if (issuer !== 'self' || mode === 'plain' || !trustBundle || !current || !next) return undefined;
  const listed = readableCertificates(observed.trustBundle).filter(
    (ca) => ca.validToDate > now && !isRetired(trust, ca),
  );
  const hasOtherSite = listed.some(
    (ca) => ca.subject.includes(CA_ORGANIZATION) && !hasCa([current], ca),
  );
  if (!hasOtherSite || !hasCa(listed, current) || hasCa(listed, next)) return undefined;
  return {
    kind: 'wait',
    isForOperator: true,
    message: `CA rotation 1/3, waiting until ${trustBundle.kind} ${trustBundle.name} lists the new CA ${caName(next)}. Add next.crt of Secret ${kit.name}-ca to the trust bundle of the other cluster first, and then to this one`,
  };
}
