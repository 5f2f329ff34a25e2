// Lets a cluster's writes wait, from before the safety backup of a restore in place until its members go over. They are not refused.
// Members that hear nothing for HOLD_MS let them go on, and take part in the restore no more.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterAccess } from './access.ts';
import { BackupError } from './errors.ts';
import type { Held, HoldOrder } from './peer-port.ts';
import type { Participant, RestorePlan } from './restore-plan.ts';
import { openClient, surveyMembers } from './source.ts';

/** Several times what a busy machine takes to answer, and less than most clients wait. */
const HOLD_MS = 15_000;
const RENEW_MS = 3_000;
/** An election or two may come in between. */
const LEADER_PATIENCE_MS = 15_000;
const LOOK_PAUSE_MS = 200;

export class HeldWrites {
  readonly holder: string;
  /** Members that run a version that does not know how to let writes wait. */
  readonly unheld: readonly string[];
  /** All that was acknowledged is in a copy of a member that has applied this much. */
  readonly appliedIndex: number;
  private readonly order: HoldOrder;
  private readonly held: readonly Participant[];
  private readonly stopped = new AbortController();

  private constructor(order: HoldOrder, answers: readonly Answer[], appliedIndex: number) {
    this.order = order;
    this.holder = order.holder;
    this.held = answers.flatMap(({ participant, held }) => (held ? [participant] : []));
    this.unheld = answers.flatMap(({ participant, held }) => (held ? [] : [participant.name]));
    this.appliedIndex = appliedIndex;
    void this.renew();
  }

  /** Resolves when nothing is acknowledged any more. @throws BackupError; writes go on then */
  static async begin(plan: RestorePlan, access: ClusterAccess): Promise<HeldWrites> {
    const { generation, clusterId, participants } = plan;
    const order = { generation, clusterId, holder: randomBytes(8).toString('hex') };
    try {
      const answers = await untilSettled(participants, order, access);
      const indexes = answers.map(({ held, participant }) =>
        held === undefined ? participant.survey.appliedIndex : held.appliedIndex,
      );
      return new HeldWrites(order, answers, Math.max(...indexes));
    } catch (error) {
      await letGo(participants, order);
      throw error;
    }
  }

  /** @throws BackupError when writes have gone on somewhere, or may have */
  async confirm(): Promise<void> {
    await Promise.all(this.held.map(({ port }) => port.keepHolding(this.order, HOLD_MS)));
  }

  /** Members that have gone over need nothing more. */
  stop(): void {
    this.stopped.abort();
  }

  /** Writes go on, and what was staged is removed. */
  async end(): Promise<void> {
    this.stop();
    await letGo(this.held, this.order);
  }

  private async renew(): Promise<void> {
    const { signal } = this.stopped;
    while (!signal.aborted) {
      await sleep(RENEW_MS, undefined, { signal, ref: false }).catch(() => {});
      // A member that has let go says so when it is asked to go over.
      if (!signal.aborted) await this.confirm().catch(() => {});
    }
  }
}

interface Answer {
  readonly participant: Participant;
  readonly held: Held | undefined;
}

async function letGo(participants: readonly Participant[], order: HoldOrder): Promise<void> {
  await Promise.allSettled(participants.map(({ port }) => port.letGo(order)));
}

async function untilSettled(
  participants: readonly Participant[],
  order: HoldOrder,
  access: ClusterAccess,
): Promise<Answer[]> {
  const ask = (some: readonly Participant[]): Promise<Answer[]> =>
    Promise.all(
      some.map(async (participant) => ({
        participant,
        held: await participant.port.hold(order, HOLD_MS),
      })),
    );
  const deadlineMs = performance.now() + LEADER_PATIENCE_MS;
  // The leader comes last: what the others have sent it is to be answered.
  const leader = await leaderOf(participants, access);
  let answers = await ask(participants.filter((one) => one !== leader));
  if (leader !== undefined) answers.push(...(await ask([leader])));
  for (;;) {
    const leading = answers.find(({ held }) => held?.leads === true);
    if (leading?.held?.isSettled === true) return answers;
    const holding = answers.filter(({ held }) => held !== undefined);
    if (holding.length === 0) return answers;
    if (leading === undefined && holding.length < answers.length)
      await handOver(holding, access).catch(() => {});
    if (performance.now() > deadlineMs) {
      // Without a leader nothing is acknowledged. Another version's leader is looked after by revisions.
      if (leading === undefined) return answers;
      throw new BackupError(
        'Member',
        `${leading.participant.name} leads, but does not come to an end of what it was asked`,
      );
    }
    await sleep(LOOK_PAUSE_MS);
    answers = await ask(participants);
  }
}

async function leaderOf(
  participants: readonly Participant[],
  access: ClusterAccess,
): Promise<Participant | undefined> {
  const client = openClient(access);
  try {
    const leader = (await surveyMembers(client)).find(({ role }) => role === 'leader');
    return participants.find(({ survey }) => BigInt(`0x${survey.memberId}`) === leader?.id);
  } catch {
    return undefined; // it is found when all are asked
  } finally {
    client.close();
  }
}

/** A member of an older version that leads takes all clients' writes. */
async function handOver(holding: readonly Answer[], access: ClusterAccess): Promise<void> {
  const target = holding.find(({ participant }) => !participant.survey.isLearner);
  if (target === undefined) return;
  const client = openClient(access);
  try {
    const leader = (await surveyMembers(client)).find(({ role }) => role === 'leader');
    const id = BigInt(`0x${target.participant.survey.memberId}`);
    if (leader !== undefined && leader.id !== id)
      await client.maintenance.moveLeader(id, { endpoint: leader.endpoint });
  } finally {
    client.close();
  }
}
