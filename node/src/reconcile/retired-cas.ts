// A CA is rotated when a key has leaked, so an old version of a Secret must not bring it back.
import { fingerprintOf } from '../pki/index.ts';
import { trustedBy } from './authority-state.ts';
import { readableCertificates, type Observed, type StoredLeaf } from './step.ts';

export const CA_ORGANIZATION = 'O=Binnacle';

type Trust = Pick<Observed, 'authority' | 'leaves' | 'retiredCas'>;

const trustOf = (leaf: StoredLeaf | undefined): string[] =>
  readableCertificates(leaf?.bundle ?? '').map(fingerprintOf);

/** Drops the Secrets that trust a retired CA, and retires the CA of a completed rotation. */
export function withoutRetired({ authority, leaves, retiredCas }: Trust): Trust {
  const isCurrent = (trust: readonly string[]) => !trust.some((one) => retiredCas.includes(one));
  const kept = (leaf: StoredLeaf | undefined) => (isCurrent(trustOf(leaf)) ? leaf : undefined);
  const inUse = Object.values(leaves).flatMap(trustOf);
  const removed = readableCertificates(authority?.retired ?? '')
    // The operator may return to another issuer's CA.
    .filter(({ subject }) => subject.split('\n').includes(CA_ORGANIZATION))
    .map(fingerprintOf)
    .filter((one) => !inUse.includes(one));
  return {
    authority:
      authority && isCurrent(trustedBy(authority).map(fingerprintOf)) ? authority : undefined,
    leaves: { server: kept(leaves.server), peer: kept(leaves.peer), client: kept(leaves.client) },
    retiredCas: [...new Set([...retiredCas, ...removed])].sort(),
  };
}
