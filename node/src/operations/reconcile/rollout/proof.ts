// Decides whether the updated members have proven the newest template, as a pure function. A member
// that fails returns to the previous template. Only if it works there is the new one at fault. See
// docs/design/kubernetes.md#proof-and-rollback.
import {
  isOutdated,
  isReady,
  podProblems,
  runsEtcd,
  strategyOf,
  type Pod,
  type Strategy,
} from '../../kubernetes/index.ts';
import type { Observed, Slot } from '../observation/observe.ts';
import { isTerminating } from '../volumes/steps.ts';
import type { Rejection } from './client-check.ts';
import { hasNewTemplate, isStuck } from './evidence.ts';
import { hasRestarted, podVerdict, type PodContext } from './pod-verdict.ts';
import {
  newProofRecord,
  recordsOf,
  type Failure,
  type ProofRecord,
  type Records,
} from './record.ts';

/** A change of leader, or a Secret that has yet to reach a pod, fails requests for less long. */
const REJECTED_MS = 15_000;
/** The scheduler decides sooner. A longer wait would give a failed node the time to return. */
const RESCHEDULING_MS = 15_000;

export interface ProofInput extends Observed, PodContext {
  readonly nowMs: number;
  /** By member, for those that were checked. */
  readonly rejections: ReadonlyMap<string, readonly Rejection[]>;
}

export type Proof =
  /** Nothing keeps the next member from stopping. */
  | { readonly kind: 'passed' }
  | { readonly kind: 'pending'; readonly until: string; readonly cause: string }
  /** `suspect`: this member must return to the previous template. `failed`: all must. */
  | ({ readonly kind: 'suspect' | 'failed' } & Failure);

/** The proof applies once the StatefulSet has these records. */
export interface Judgement {
  readonly proof: Proof;
  readonly records: Records;
}

const PASSED: Proof = { kind: 'passed' };

/** Whether there is a previous template that the reconciler may return a member to. */
export function canReturn({ set, members, change }: Observed): boolean {
  const isTakeover = members.some(({ pod }) => pod && runsEtcd(pod));
  return (
    hasNewTemplate(set) && strategyOf(set) !== 'manual' && change !== 'relocate' && !isTakeover
  );
}

export const isUpdated = ({ pod }: Slot, { set }: Observed): boolean =>
  pod !== undefined && !isOutdated(pod, set.status?.updateRevision);

export function judge(input: ProofInput): Judgement {
  const { set, change } = input;
  if (!hasNewTemplate(set) || change === 'relocate') return { proof: PASSED, records: {} };
  const records = recordsOf(set);
  if (!canReturn(input) || records.proof?.isTakeover) return { proof: PASSED, records };
  if (records.failed) return { proof: { kind: 'failed', ...records.failed }, records };
  const record = records.proof ?? newProofRecord(set);
  if (record.suspect) return judgeSuspect(input, record, record.suspect);

  const findings = input.members.flatMap((slot) => findingOf(slot, record, input) ?? []);
  const suspect = suspectAmong(findings, record, input);
  if (suspect !== undefined) {
    const { member, cause, caller } = suspect;
    const failure = { member, cause, caller };
    const proof = { ...record, suspect: failure };
    return { proof: { kind: 'suspect', ...failure }, records: { proof } };
  }
  const hasProof = findings.some(({ isProven }) => isProven);
  const open = findings.find(({ isInDoubt }) => isInDoubt || !hasProof);
  if (open === undefined) return { proof: PASSED, records };
  const until = `${open.member} has proven the new template`;
  return { proof: { kind: 'pending', until, cause: open.cause }, records };
}

/** About a member that has, or is getting, the newest template. */
interface Finding extends Failure {
  readonly isProven?: boolean;
  /** It holds up the rollout even if another member has proven the template. */
  readonly isInDoubt?: boolean;
  readonly isFailed?: boolean;
}

function findingOf(slot: Slot, record: ProofRecord, input: ProofInput): Finding | undefined {
  const { name: member, pod, report } = slot;
  if (pod === undefined) {
    const cause = missingPodCause(member, 'open', input);
    return cause === undefined ? undefined : { member, cause, isFailed: true };
  }
  if (isTerminating(pod) || !isUpdated(slot, input)) return undefined;
  const verdict = podVerdict(pod, report, input);
  if (verdict.kind === 'failed')
    return { member, cause: verdict.cause, isInDoubt: true, isFailed: true };
  const rejected = rejectionOf(slot, pod, record, input);
  if (rejected !== undefined) return rejected;
  if (verdict.kind === 'stable' && input.rejections.has(member))
    return { member, cause: '', isProven: true };
  const cause = verdict.kind === 'pending' ? verdict.cause : '';
  return { member, cause, isInDoubt: hasRestarted(pod) || !input.rejections.has(member) };
}

/** Undefined unless the template that `strategy` selects has been rejected for too long. */
function missingPodCause(
  member: string,
  strategy: Strategy,
  input: ProofInput,
): string | undefined {
  const { set, events, kubectl, nowMs, durationMs, startTimeoutMs } = input;
  if (strategyOf(set) !== strategy) return undefined;
  if (durationMs(`${member} missing under ${strategy}`) < startTimeoutMs) return undefined;
  const [problem] = podProblems([{ ...set, kind: 'StatefulSet' }], events, kubectl, nowMs);
  return problem && `${problem.reason}: ${problem.detail} → ${problem.fix}`;
}

/** A caller that members of the previous template reject too says nothing about the new one. */
function rejectionOf(
  { name: member }: Slot,
  { metadata }: Pod,
  { unserved }: ProofRecord,
  input: ProofInput,
): Finding | undefined {
  const { members, rejections, durationMs } = input;
  const others = members.filter((slot) => !isUpdated(slot, input));
  const compared = others.flatMap(({ name }) =>
    rejections.has(name) ? [rejections.get(name)!] : [],
  );
  const findings = (rejections.get(member) ?? []).flatMap(({ caller, message, isNoSpace }) => {
    const isServedByOthers = compared.some((all) => all.every((one) => one.caller !== caller));
    if (!isServedByOthers && unserved.includes(caller)) return [];
    const isLasting = durationMs(`${metadata.uid} rejects ${caller}`) >= REJECTED_MS;
    if (isLasting && compared.length > 0 && !isServedByOthers && !isNoSpace) return [];
    const isFailed = isLasting && (isServedByOthers || others.length === 0);
    const cause = `it does not serve ${caller}: ${message}`;
    return { member, cause, caller, isInDoubt: true, isFailed };
  });
  return findings.find(({ isFailed }) => isFailed) ?? findings[0];
}

/** The newest template may be the fix for an outage, so it first gets its chance in every member. */
function suspectAmong(
  findings: readonly Finding[],
  { broken, stopped }: ProofRecord,
  { members }: ProofInput,
): Finding | undefined {
  const failed = findings.filter(({ isFailed }) => isFailed);
  const isSettled = members.every(
    ({ name, pod }) => (pod && isReady(pod)) || failed.some(({ member }) => member === name),
  );
  return failed.find(
    ({ member, caller }) =>
      (caller !== undefined || !broken.includes(member)) && (isSettled || stopped.includes(member)),
  );
}

function judgeSuspect(input: ProofInput, record: ProofRecord, suspect: Failure): Judgement {
  const { member, caller } = suspect;
  const slot = input.members.find(({ name }) => name === member);
  const undecided: Judgement = {
    proof: { kind: 'suspect', ...suspect },
    records: { proof: record },
  };
  const dismissed = (more?: Partial<ProofRecord>): Judgement => ({
    proof: { kind: 'pending', until: `${member} is judged again`, cause: '' },
    records: { proof: { ...record, ...more, suspect: undefined } },
  });
  const broken = () => dismissed({ broken: [...new Set([...record.broken, member])] });

  if (slot === undefined) return dismissed();
  const { pod, report } = slot;
  if (pod === undefined) return missingPodCause(member, 'hold', input) ? broken() : undecided;
  // Its node is down, which may be why it failed.
  if (isStuck(pod, input.nowMs)) return dismissed();
  if (isTerminating(pod) || isUpdated(slot, input)) return undecided;

  const isScheduled = pod.spec?.nodeName !== undefined;
  const context = isScheduled ? input : { ...input, startTimeoutMs: RESCHEDULING_MS };
  const verdict = podVerdict(pod, report, context);
  if (verdict.kind === 'failed') return broken();
  const rejections = input.rejections.get(member);
  if (caller !== undefined && rejections?.some((one) => one.caller === caller)) {
    const isLasting = input.durationMs(`${pod.metadata.uid} rejects ${caller}`) >= REJECTED_MS;
    return isLasting ? dismissed({ unserved: [...record.unserved, caller] }) : undecided;
  }
  if (verdict.kind !== 'stable' || rejections === undefined) return undecided;
  // It was down before, and may have recovered for another reason. It now gets a normal update.
  if (!record.stopped.includes(member)) return dismissed();
  const failed = { ...suspect, revision: record.revision };
  return { proof: { kind: 'failed', ...suspect }, records: { failed } };
}
