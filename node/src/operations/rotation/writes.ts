// Turns a planned action into the part of the state that it replaces, and creates the keys and
// certificates for it. An adapter stores the result: secrets/act.ts, or a local cluster's file.
import { assert, present } from '../../foundation/base/index.ts';
import type { KitFile } from '../cluster-config/index.ts';
import {
  bundleOf,
  createAuthority,
  issueLeaf,
  issueLink,
  readAuthority,
  type Pair,
} from '../../foundation/pki/index.ts';
import { CA_ORGANIZATION, type AuthorityState } from './authority-state.ts';
import type { StoredLeaf } from './certificates.ts';
import { wantedLeaves, type Role } from './names.ts';
import type { Policy } from './policy.ts';
import type { Action, NewLeaf, Observed, PlanInput } from './step.ts';
import type { Trust } from './trust.ts';

export type Write =
  | { readonly kind: 'authority'; readonly authority: AuthorityState }
  | { readonly kind: 'ca-copy'; readonly caCopy: Observed['caCopy'] }
  | { readonly kind: 'leaf'; readonly role: Role; readonly leaf: StoredLeaf }
  | { readonly kind: 'policy'; readonly policy: Policy; readonly trust: Trust };

type Input = Pick<PlanInput, 'kit' | 'observed' | 'now'>;

export async function writeOf(input: Input, action: Action): Promise<Write> {
  const { kit, observed, now } = input;
  if ('trust' in action) {
    const policy = present(observed.policy, 'trust is stored with the policy');
    return { kind: 'policy', policy, trust: action.trust };
  }
  switch (action.kind) {
    case 'create-authority': {
      const current = await newAuthority(kit, 1, now);
      return authorityWrite({ number: 1, generation: action.generation, current });
    }
    case 'create-next-authority': {
      const { current, number, generation, isAutomatic } = action;
      const next = { pair: await newAuthority(kit, number + 1, now), generation };
      const before = observed.authority?.generation ?? generation;
      return authorityWrite({ number, generation: before, current, next, isAutomatic });
    }
    case 'switch-authority': {
      const { number, next, isAutomatic } = present(observed.authority, 'the plan requires a CA');
      const { pair, generation } = present(next, 'the next CA exists');
      return authorityWrite({ number: number + 1, generation, current: pair, isAutomatic });
    }
    case 'copy-ca':
      return { kind: 'ca-copy', caCopy: { pair: action.pair, links: observed.caCopy.links } };
    case 'link-ca': {
      const link = await issueLink(await readAuthority(action.signer), action.ca, now);
      const links = link + bundleOf(action.earlier);
      return { kind: 'ca-copy', caCopy: { pair: action.signer, links } };
    }
    case 'write-leaf': {
      const { role, links, bundle } = action;
      // A rollback lowers tls.caGeneration. Keep the highest value, so that raising the setting to
      // that value again does not rotate twice.
      const generation = Math.max(
        kit.tls.certificateGeneration,
        observed.leaves[role]?.generation ?? 1,
      );
      const pair = await pairOf(input, role, action.leaf);
      return leafWrite(input, role, { pair, links, bundle, generation });
    }
    case 'write-bundle': {
      const { role, pair, links, bundle } = action;
      return leafWrite(input, role, { ...observed.leaves[role], pair, links, bundle });
    }
    case 'set-policy':
      return { kind: 'policy', policy: action.policy, trust: observed.trust };
    default:
      assert(false, `${action.kind} is not an executable action`);
  }
}

const authorityWrite = (authority: AuthorityState): Write => ({ kind: 'authority', authority });

function leafWrite({ observed, now }: Input, role: Role, leaf: StoredLeaf): Write {
  return { kind: 'leaf', role, leaf: { ...leaf, serial: observed.trust.serial, writtenAt: now } };
}

async function pairOf({ kit, now }: Input, role: Role, leaf: NewLeaf): Promise<Pair> {
  if ('pair' in leaf) return leaf.pair;
  return issueLeaf(await readAuthority(leaf.signer), wantedLeaves(kit)[role], now);
}

function newAuthority(kit: KitFile, number: number, now: Date): Promise<Pair> {
  const lifetimeDays = kit.tls.caLifetimeDays;
  return createAuthority(`CN=${kit.name} CA ${number}, ${CA_ORGANIZATION}`, { lifetimeDays, now });
}
