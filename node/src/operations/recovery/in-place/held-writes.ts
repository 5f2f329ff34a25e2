// Holds a cluster's writes during an in-place restore, from before the safety backup until the
// members switch to the restored data. Held writes are delayed, not rejected. A member whose hold
// is not renewed within HOLD_MS resumes writes and drops out of the restore.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { openClient, type ClusterAccess } from '../../cluster-access/index.ts';
import { BackupError } from '../../backup/errors.ts';
import type { Held, HoldRequest } from '../peer-port.ts';
import type { Participant, RestorePlan } from './plan.ts';
import { surveyMembers } from '../../backup/index.ts';

/** Several times the response time of a busy machine, but shorter than most client timeouts. */
const HOLD_MS = 15_000;
const RENEW_MS = 3_000;
/** Allows for an election or two. */
const LEADER_TIMEOUT_MS = 15_000;
const POLL_INTERVAL_MS = 200;

export class HeldWrites {
  readonly holder: string;
  /** A snapshot of a member that has applied this index contains every acknowledged write. */
  readonly appliedIndex: number;
  private readonly order: HoldRequest;
  private readonly held: readonly Participant[];
  private readonly stopped = new AbortController();

  private constructor(order: HoldRequest, held: readonly Participant[], appliedIndex: number) {
    this.order = order;
    this.holder = order.holder;
    this.held = held;
    this.appliedIndex = appliedIndex;
    void this.renew();
  }

  /**
   * Resolves once no more writes are acknowledged.
   * @throws BackupError, after releasing the hold
   */
  static async begin(plan: RestorePlan, access: ClusterAccess): Promise<HeldWrites> {
    const { generation, clusterId, participants } = plan;
    const order = { generation, clusterId, holder: randomBytes(8).toString('hex') };
    try {
      const responses = await untilSettled(participants, order, access);
      const indexes = responses.map(({ held }) => held.appliedIndex);
      return new HeldWrites(order, participants, Math.max(...indexes));
    } catch (error) {
      await releaseAll(participants, order);
      throw error;
    }
  }

  /** @throws BackupError if writes have resumed, or may have resumed, on any member */
  async confirm(): Promise<void> {
    await Promise.all(this.held.map(({ port }) => port.renewHold(this.order, HOLD_MS)));
  }

  /** Stops renewing the hold, which members no longer need once they have switched. */
  stop(): void {
    this.stopped.abort();
  }

  /** Resumes writes and removes the staged data. */
  async end(): Promise<void> {
    this.stop();
    await releaseAll(this.held, this.order);
  }

  private async renew(): Promise<void> {
    const { signal } = this.stopped;
    while (!signal.aborted) {
      await sleep(RENEW_MS, undefined, { signal, ref: false }).catch(() => {});
      // A member whose hold has expired reports that when it is asked to commit.
      if (!signal.aborted) await this.confirm().catch(() => {});
    }
  }
}

interface HoldResult {
  readonly participant: Participant;
  readonly held: Held;
}

async function releaseAll(participants: readonly Participant[], order: HoldRequest): Promise<void> {
  await Promise.allSettled(participants.map(({ port }) => port.releaseHold(order)));
}

async function untilSettled(
  participants: readonly Participant[],
  order: HoldRequest,
  access: ClusterAccess,
): Promise<HoldResult[]> {
  const ask = (some: readonly Participant[]): Promise<HoldResult[]> =>
    Promise.all(
      some.map(async (participant) => ({
        participant,
        held: await participant.port.hold(order, HOLD_MS),
      })),
    );
  const deadlineMs = performance.now() + LEADER_TIMEOUT_MS;
  // Hold the leader last, so that it still completes the proposals that followers have forwarded.
  const leader = await leaderOf(participants, access);
  let responses = await ask(participants.filter((one) => one !== leader));
  if (leader !== undefined) responses.push(...(await ask([leader])));
  for (;;) {
    const leading = responses.find(({ held }) => held.leads);
    if (leading?.held.isSettled === true) return responses;
    if (performance.now() > deadlineMs) {
      // Without a leader, nothing is acknowledged.
      if (leading === undefined) return responses;
      throw new BackupError(
        'Member',
        `the leader ${leading.participant.name} did not finish its pending requests in time`,
      );
    }
    await sleep(POLL_INTERVAL_MS);
    responses = await ask(participants);
  }
}

async function leaderOf(
  participants: readonly Participant[],
  access: ClusterAccess,
): Promise<Participant | undefined> {
  using client = openClient(access);
  try {
    const leader = (await surveyMembers(client)).find(({ role }) => role === 'leader');
    return participants.find(({ survey }) => BigInt(`0x${survey.memberId}`) === leader?.id);
  } catch {
    return undefined; // the hold responses identify the leader
  }
}
