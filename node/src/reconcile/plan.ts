// Plans the next step toward the desired state. It depends only on the observed objects and the
// time, so a new job can resume wherever the last one stopped.
import { fingerprintOf } from '../pki/index.ts';
import type { Gate } from './gates.ts';
import { ROLES } from './names.ts';
import { planExternal } from './plan-external.ts';
import { planSelfIssued } from './plan-self-issued.ts';
import { nextPolicy, policyText, targetPolicy, type Policy } from './policy.ts';
import { leafFingerprint, readableCertificates, type Observed, type Step } from './step.ts';
import type { PlanInput } from './plan-input.ts';

export function plan(input: PlanInput): Step {
  const { kit, observed, changed } = input;
  const target = targetPolicy(kit.tls.mode);
  const { policy } = observed;
  if (policy === undefined) return planFirstPolicy(input, target);
  if (!observed.isPolicySaved) return { action: { kind: 'set-policy', from: policy, policy } };
  const isInUse = policy.accept !== 'plain';
  if (isInUse || target.accept !== 'plain') {
    const step = planCertificates(input, isInUse);
    // Members need not load unused certificates, but all of them must have stopped using TLS first.
    if (step !== undefined) return isInUse ? step : gated(step, loadedGate(observed, policy));
  }
  const next = nextPolicy(policy, target);
  const gate = loadedGate(observed, policy);
  if (next !== undefined) {
    const action = { kind: 'set-policy', from: policy, policy: next } as const;
    return { gate, ...clientsMoved(input, next), action };
  }
  return changed ? { gate, action: { kind: 'done' } } : { action: { kind: 'done' } };
}

/** Returns undefined if the certificates need no action. */
function planCertificates(input: PlanInput, isInUse: boolean): Step | undefined {
  return input.kit.tls.issuer === 'self' ? planSelfIssued(input, isInUse) : planExternal(input);
}

/**
 * Members do not start without a policy. If both of its ConfigMaps were deleted, the previous one is
 * unknown. A TLS mode then applies at once: members dial their peers with TLS whatever their URLs are.
 */
function planFirstPolicy(input: PlanInput, target: Policy): Step {
  const { observed } = input;
  const hasLeaves = ROLES.some((role) => observed.leaves[role] !== undefined);
  const isPlain = target.accept === 'plain' && !(observed.hasRecord && hasLeaves);
  if (!isPlain) {
    const step = planCertificates(input, observed.hasRecord);
    // Members without a policy cannot report what they have loaded, so a rotation waits until they
    // have one.
    const waits =
      step?.action.kind === 'begin-rotation' || step?.action.kind === 'switch-authority';
    const mayWait = observed.hasRecord && observed.leaves.server !== undefined;
    if (step !== undefined && !(waits && mayWait)) return step;
  }
  const policy: Policy =
    target.accept === 'plain' && !isPlain
      ? { accept: 'both', advertise: target.advertise }
      : target;
  return { action: { kind: 'set-policy', from: undefined, policy } };
}

function gated(step: Step, gate: Gate): Step {
  return step.gate === undefined ? { ...step, gate } : step;
}

/** Requires the members to have loaded everything that was written. */
function loadedGate({ leaves }: Observed, policy: Policy): Gate {
  const title = `every member has applied "${policyText(policy)}"`;
  if (policy.accept === 'plain') return { title, policy };
  return {
    title: `${title} with the newest certificates`,
    policy,
    trustsOnly: readableCertificates(leaves.server?.bundle ?? '').map(fingerprintOf),
    leaves: { server: leafFingerprint(leaves.server), peer: leafFingerprint(leaves.peer) },
  };
}

/**
 * Gives clients time to load the Secrets before TLS is advertised, and to switch URLs before either
 * TLS or plaintext is turned off.
 */
function clientsMoved(
  { observed, clientGraceMs }: PlanInput,
  next: Policy,
): Pick<Step, 'notBefore'> {
  const { policy, policyWrittenAt, leaves } = observed;
  if (policy?.accept !== 'both') return {};
  const closes = next.accept !== 'both';
  const written = closes
    ? [policyWrittenAt]
    : ROLES.map((role) => (next.advertise === 'https' ? leaves[role]?.writtenAt : undefined));
  const newestMs = Math.max(...written.map((time) => time?.getTime() ?? 0));
  return { notBefore: new Date(newestMs + clientGraceMs) };
}
