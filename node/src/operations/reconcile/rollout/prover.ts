// Gathers what the proof of a template needs, and records what the members did before they stopped.
import {
  DEFAULT_PROOF_SECONDS,
  DEFAULT_START_TIMEOUT_SECONDS,
  EVENTS,
  PROOF_SECONDS,
  START_TIMEOUT_SECONDS,
  runsEtcd,
  type StatefulSet,
  type WorkloadEvent,
} from '../../kubernetes/index.ts';
import type { TaskDeps } from '../task.ts';
import { viewsOf } from '../observation/health.ts';
import type { ClusterState, Slot } from '../observation/observe.ts';
import type { CheckClients, Rejection } from './client-check.ts';
import { Durations } from './durations.ts';
import type { Replace } from './plan.ts';
import { canReturn, isUpdated, judge, type Judgement } from './proof.ts';
import { newProofRecord, recordsOf, type Records } from './record.ts';

/** Steps follow each other faster, and each check writes to the log. */
const CHECK_INTERVAL_MS = 2_000;
/** A process that has stalled must not prove a template with a success from before. */
const SUCCESS_VALID_MS = 5_000;

export interface ProverDeps extends Pick<TaskDeps, 'api' | 'now'> {
  readonly checkClients: CheckClients;
}

export class Prover {
  private readonly deps: ProverDeps;
  private readonly durations = new Durations();
  /** The last result of each member. */
  private readonly checks = new Map<string, Check>();

  constructor(deps: ProverDeps) {
    this.deps = deps;
  }

  /**
   * Checks the client ports of the members that are being judged, and compares a rejection with
   * the other members.
   * @returns whether that took requests, after which `state` is too old to act on
   * @throws KubernetesError
   */
  async checkClients(state: ClusterState): Promise<boolean> {
    const judged = judgedSlots(state);
    const hasChecked = await this.check(judged, state);
    const isRejected = [...this.rejectionsOf(judged).values()].some((all) => all.length > 0);
    return (isRejected && (await this.check(state.members, state))) || hasChecked;
  }

  /** @throws KubernetesError */
  async judge(state: ClusterState): Promise<Judgement> {
    const { kit, set, members } = state;
    const events = await Promise.all(judgedSlots(state).map((slot) => this.eventsOf(slot, state)));
    const nowMs = this.deps.now().getTime();
    return judge({
      ...state,
      nowMs,
      rejections: this.rejectionsOf(members),
      events: events.flat(),
      durationMs: this.durations.next(nowMs),
      databaseBytes: databaseBytesOf(state) ?? recordsOf(set).proof?.databaseBytes,
      kubectl: `kubectl -n ${kit.namespace}`,
      proofMs: settingMs(set, PROOF_SECONDS, DEFAULT_PROOF_SECONDS),
      startTimeoutMs: settingMs(set, START_TIMEOUT_SECONDS, DEFAULT_START_TIMEOUT_SECONDS),
    });
  }

  /**
   * The records that must be stored before a member is replaced.
   * @throws KubernetesError
   */
  async recordsBefore({ slot, reason }: Replace, state: ClusterState): Promise<Records> {
    const { set, members } = state;
    const { name, pod } = slot;
    let { proof } = recordsOf(set);
    if (pod && runsEtcd(pod)) return { proof: { ...newProofRecord(set), isTakeover: true } };
    // A repair does not wait for these checks.
    if (!canReturn(state) || (proof === undefined && reason === 'down')) return recordsOf(set);
    if (proof === undefined) {
      await this.check(members, state);
      const [first = [], ...others] = this.rejectionsOf(members).values();
      const unserved = first
        .map(({ caller }) => caller)
        .filter((caller) => others.every((all) => all.some((one) => one.caller === caller)));
      proof = { ...newProofRecord(set), unserved, databaseBytes: databaseBytesOf(state) };
    }
    const stopped = new Set(proof.stopped);
    const broken = new Set(proof.broken);
    if (hasQuorum(slot)) {
      stopped.add(name);
      broken.delete(name);
    } else stopped.delete(name);
    return { proof: { ...proof, stopped: [...stopped], broken: [...broken] } };
  }

  /** Checks only members that have just confirmed a read, so a rejection is the client port's. */
  private async check(slots: readonly Slot[], { kit, isStandby }: ClusterState): Promise<boolean> {
    const { checkClients, now } = this.deps;
    const ageMs = (slot: Slot) => now().getTime() - (this.lastCheck(slot)?.atMs ?? -Infinity);
    const due = slots.filter((slot) => hasQuorum(slot) && ageMs(slot) >= CHECK_INTERVAL_MS);
    const checkOne = async (slot: Slot): Promise<void> => {
      const { name, pod } = slot;
      const found = isStandby ? [] : await checkClients(kit, pod?.status?.podIP ?? '');
      // The first message is kept, because a later attempt may only time out.
      const earlier = this.lastCheck(slot)?.rejections ?? [];
      const rejections = found.map((one) => ({
        ...one,
        message: earlier.find(({ caller }) => caller === one.caller)?.message ?? one.message,
      }));
      this.checks.set(name, { uid: pod?.metadata.uid, atMs: now().getTime(), rejections });
    };
    await Promise.all(due.map(checkOne));
    return due.length > 0;
  }

  private lastCheck({ name, pod }: Slot): Check | undefined {
    const check = this.checks.get(name);
    return check?.uid === pod?.metadata.uid ? check : undefined;
  }

  private rejectionsOf(slots: readonly Slot[]): Map<string, readonly Rejection[]> {
    const entries = slots.filter(hasQuorum).flatMap((slot) => {
      const check = this.lastCheck(slot);
      const isOld = check && this.deps.now().getTime() - check.atMs > SUCCESS_VALID_MS;
      if (check === undefined || (isOld && check.rejections.length === 0)) return [];
      return [[slot.name, check.rejections] as const];
    });
    return new Map(entries);
  }

  /** Only Events say why a pod is missing, and whether a node is being added for it. */
  private async eventsOf({ pod }: Slot, { kit, set }: ClusterState): Promise<WorkloadEvent[]> {
    if (pod !== undefined && pod.status?.phase !== 'Pending') return [];
    const fieldSelector = `involvedObject.uid=${(pod ?? set).metadata.uid}`;
    return this.deps.api.list(EVENTS, { namespace: kit.namespace, fieldSelector });
  }
}

interface Check {
  readonly uid: string | undefined;
  readonly atMs: number;
  readonly rejections: readonly Rejection[];
}

/** The members that have or await the newest template, and the one that has just returned from it. */
function judgedSlots(state: ClusterState): Slot[] {
  const { proof, failed } = recordsOf(state.set);
  if (!canReturn(state) || failed !== undefined) return [];
  return state.members.filter(
    (slot) => !slot.pod || isUpdated(slot, state) || slot.name === proof?.suspect?.member,
  );
}

function databaseBytesOf({ members }: ClusterState): number | undefined {
  const sizes = viewsOf(members).map(({ databaseBytes }) => databaseBytes);
  return sizes.length > 0 ? Math.max(...sizes) : undefined;
}

const hasQuorum = (slot: Slot): boolean => viewsOf([slot]).length > 0;

function settingMs({ metadata }: StatefulSet, annotation: string, defaultSeconds: number): number {
  const seconds = Number(metadata.annotations?.[annotation]);
  return 1000 * (seconds >= 0 ? seconds : defaultSeconds);
}
