// Plans the next step toward the desired state. It depends only on the observed objects and the
// time, so a new job can resume wherever the last one stopped.
import { readableCertificates } from './certificates.ts';
import type { MemberConditions } from './gates.ts';
import { builtInOffer } from './issuers/built-in.ts';
import { certManagerOffer, planProbe } from './issuers/cert-manager.ts';
import { mountedProblems, providedOffer, withoutRejected } from './issuers/supplied.ts';
import { planCaCopy } from './links.ts';
import { ROLES } from './names.ts';
import { nextPolicy, policyText, targetPolicy, type Policy } from './policy.ts';
import { loadedGate } from './rotation-state.ts';
import { planRotation } from './rotation.ts';
import type { Observed, PlanInput, Step } from './step.ts';

const OFFERS = { self: builtInOffer, 'cert-manager': certManagerOffer, provided: providedOffer };

/** The decisions are in their order of priority. The first that applies is the next step. */
export function plan(input: PlanInput): Step {
  const { policy, isPolicySaved } = input.observed;
  const target = targetPolicy(input.kit.tls.mode);
  if (policy === undefined) return planFirstPolicy(input, target);
  if (!isPolicySaved) return savePolicy(policy);

  const usesTls = policy.accept !== 'plain';
  const needsCertificates = usesTls || target.accept !== 'plain';
  const certificates = needsCertificates ? planCertificates(input, usesTls) : undefined;
  const next = nextPolicy(policy, target);
  if (certificates?.inBackground && next) return awaitGracePeriod(certificates);
  // Waiting for the old CA's clients or for the operator can take months, so that wait comes after
  // all other work.
  if (certificates && !isOpenEnded(certificates))
    return changeCertificates(input, policy, certificates);
  if (next) return changePolicy(input, policy, next);

  const probe = usesTls ? planProbe(input) : undefined;
  if (probe) return { action: probe };

  if (certificates) return awaitOldClients(input, policy, certificates);
  return { gate: finalGate(input, policy), action: { kind: 'done' } };
}

/** Writes the policy again, unchanged, because one of its two ConfigMaps lacks it. */
function savePolicy(policy: Policy): Step {
  return { action: { kind: 'set-policy', from: policy, policy } };
}

/**
 * A change of the TLS mode is applied only after the grace period. If that period passed in the
 * background, the deployment would finish without having changed the mode.
 */
function awaitGracePeriod(certificates: Step): Step {
  return { ...certificates, inBackground: undefined };
}

const isOpenEnded = ({ clients, action }: Step): boolean =>
  (clients?.idleMs ?? 0) > 0 || (action.kind === 'wait' && action.isForOperator === true);

/** Members need not load unused certificates, but all of them must have stopped using TLS first. */
function changeCertificates({ observed }: PlanInput, policy: Policy, certificates: Step): Step {
  if (policy.accept !== 'plain') return certificates;
  return { gate: policyGate(observed, policy), ...certificates };
}

function changePolicy(input: PlanInput, policy: Policy, next: Policy): Step {
  return {
    gate: policyGate(input.observed, policy),
    ...clientsMoved(input, next),
    action: { kind: 'set-policy', from: policy, policy: next },
  };
}

/** The deployment may finish during this wait, so the members must also pass the final gate. */
function awaitOldClients(input: PlanInput, policy: Policy, certificates: Step): Step {
  const gate = { ...finalGate(input, policy), oldCas: certificates.gate?.oldCas };
  return { ...certificates, gate };
}

/** If this job has changed nothing, a member that is down must not keep it from finishing. */
function finalGate({ observed, changed }: PlanInput, policy: Policy): MemberConditions {
  return { ...policyGate(observed, policy), onlyServing: !changed };
}

/** Returns undefined if the certificates need no action. */
function planCertificates(input: PlanInput, isInUse: boolean): Step | undefined {
  const { issuer, provided, trustBundle } = input.kit.tls;
  const fail = (message: string): Step => ({ action: { kind: 'fail', message } });
  // With `mode: plain`, the user may remove their Secrets' names while members still use TLS.
  if (issuer === 'provided' && provided === undefined) {
    const problems = mountedProblems(input);
    return problems === '' ? undefined : fail(`tls.issuer is ${issuer}, but ${problems}`);
  }
  if (trustBundle !== undefined && readableCertificates(input.observed.trustBundle).length === 0)
    return fail(
      `tls.trustBundle: ${trustBundle.kind} ${trustBundle.name} does not exist, or has no valid certificates in ${trustBundle.key}; create it in namespace ${input.kit.namespace}`,
    );
  const offered = (input.observed.policy && planCaCopy(input)) ?? OFFERS[issuer](input);
  const offer = 'kind' in offered ? offered : withoutRejected(input, offered);
  return 'kind' in offer ? { action: offer } : planRotation(input, offer, isInUse);
}

/**
 * Members do not start without a policy. If both of its ConfigMaps were deleted, the previous one
 * is unknown. A TLS mode then applies at once: members dial their peers with TLS whatever their
 * URLs are.
 */
function planFirstPolicy(input: PlanInput, target: Policy): Step {
  const { observed } = input;
  const hasLeaves = ROLES.some((role) => observed.leaves[role] !== undefined);
  const isPlain = target.accept === 'plain' && !(observed.hasRecord && hasLeaves);
  if (!isPlain && mountedProblems(input) !== '') {
    const step = planCertificates(input, observed.hasRecord);
    // The steps of a rotation are recorded with the policy, so they wait until it exists.
    if (step !== undefined && !('trust' in step.action)) return step;
  }
  const policy: Policy =
    target.accept === 'plain' && !isPlain
      ? { accept: 'both', advertise: target.advertise }
      : target;
  return { action: { kind: 'set-policy', from: undefined, policy } };
}

/** Requires the members to have loaded everything that was written. */
function policyGate(observed: Observed, policy: Policy): MemberConditions {
  const title = `every member has applied "${policyText(policy)}"`;
  if (policy.accept === 'plain') return { title, policy };
  return { ...loadedGate(observed, `${title} with the newest certificates`), policy };
}

/**
 * Gives clients time to load the Secrets before TLS is advertised, and to switch URLs before either
 * TLS or plaintext is turned off.
 */
function clientsMoved(
  { kit, observed, clientGraceMs }: PlanInput,
  next: Policy,
): Pick<Step, 'notBefore'> {
  const { policy, policyWrittenAt, leaves } = observed;
  // Declared clients get their certificates only now, which starts their grace period.
  if (policy?.accept === 'server' && next.accept === 'mutual' && kit.clients)
    return { notBefore: new Date(0) };
  if (policy?.accept !== 'both') return {};
  const closes = next.accept !== 'both';
  const written = closes
    ? [policyWrittenAt]
    : ROLES.map((role) => (next.advertise === 'https' ? leaves[role]?.writtenAt : undefined));
  const newestMs = Math.max(...written.map((time) => time?.getTime() ?? 0));
  return { notBefore: new Date(newestMs + clientGraceMs) };
}
