// Restores over a running cluster in two phases. Every member first stages and verifies the
// restored data next to its own. Only then do all members commit and restart on it. Until the first
// commit, nothing has changed and the restore can be aborted.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatId, isEtcdError, messageOf } from '../../../foundation/base/index.ts';
import { RealDisk } from '../../../foundation/platform/real-disk.ts';
import { commitStaged } from '../../../store/member-data/index.ts';
import { openClient } from '../../cluster-access/index.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import { unlessAborted } from '../../../foundation/client/retry.ts';
import type { HeldWrites } from './held-writes.ts';
import { slowReadMs, type Staged, type Survey } from '../peer-port.ts';
import type { Participant, RestorePlan } from './plan.ts';
import { saveForSafety, type SafetyOptions } from './safety-backup.ts';
import { surveyMembers } from '../../backup/index.ts';
import type { SnapshotFile } from '../offline/snapshot-file.ts';

const COMMIT_TIMEOUT_MS = 30_000;
const COMMIT_PAUSE_MS = 250;
const SERVING_TIMEOUT_MS = 60_000;
/** Polling takes CPU time from members that are starting on the same machine. */
const POLL_INTERVAL_MS = 150;
const POLL_TIMEOUT_MS = 1_000;

type Undo = () => Promise<void>;

export interface InPlaceOptions extends SafetyOptions {
  /**
   * On Kubernetes, records the staged restore before the first commit. Returns a function that
   * undoes that.
   */
  readonly record: ((staged: Staged) => Promise<Undo>) | undefined;
  readonly snapshot: SnapshotFile;
  /**
   * Called while writes are held, if they are.
   * @throws Error if the snapshot must no longer be restored
   */
  readonly beforeCommit?: (staged: Staged) => Promise<void>;
  /** Holds writes and takes a safety backup first. Without it, concurrent writes are lost. */
  readonly isSafe?: boolean;
  /** How long to retry the commit on an unreachable member. Default: 30 s. */
  readonly commitTimeoutMs?: number;
  /** How long to wait for the cluster to serve again. Default: 60 s. */
  readonly servingTimeoutMs?: number;
}

export interface InPlaceReport {
  readonly clusterId: string;
  readonly revision: number;
  /** Time from the first commit to the first linearizable read. */
  readonly pauseMs: number;
}

/** @throws BackupError, whose message states whether anything has changed */
export async function restoreInPlace(
  plan: RestorePlan,
  options: InPlaceOptions,
): Promise<InPlaceReport> {
  let undo: Undo | undefined;
  let held: HeldWrites | undefined;
  let staged: Staged;
  const { signal, note } = options;
  let reaction = 'cancelling the restore and resuming writes';
  signal?.addEventListener('abort', () => note(`interrupted: ${reaction}`));
  try {
    staged = await unlessAborted(stageAll(plan, options), signal);
    if (options.isSafe === true) held = await saveForSafety(plan, staged.clusterId, options);
    await requireSameMembers(plan);
    await options.beforeCommit?.(staged);
    await held?.confirm();
    signal?.throwIfAborted();
    reaction = 'the commit has begun and cannot be cancelled; waiting for it to finish';
    undo = await options.record?.(staged);
  } catch (error) {
    // If the request was recorded after all, the members may need their staged data.
    if (isBackupError(error, 'Unclear')) {
      held?.stop();
      throw error;
    }
    await held?.end();
    await dropAll(plan);
    throw new BackupError('Member', `nothing has changed: ${messageOf(error)}`, { cause: error });
  }
  const startedMs = performance.now();
  try {
    await commitAll(plan, options, { staged, undo, held });
  } finally {
    held?.stop();
  }
  await untilServing(plan, options, staged.clusterId);
  const pauseMs = Math.round(performance.now() - startedMs);
  return { clusterId: staged.clusterId, revision: staged.revision, pauseMs };
}

async function stageAll(
  { participants, generation, clusterId, revisionBump }: RestorePlan,
  { note, snapshot }: InPlaceOptions,
): Promise<Staged> {
  note(`staging it on ${participants.map(({ name }) => name).join(', ')}`);
  const order = {
    generation,
    clusterId,
    members: participants.flatMap(membersOf).join(','),
    token: `restore-${generation}-${randomBytes(8).toString('hex')}`,
    revisionBump,
    ...snapshot,
  };
  const staged = await Promise.all(participants.map(({ port }) => port.stage(order)));
  const [first] = staged;
  if (first === undefined)
    throw new BackupError('Refused', 'no member is available for the restore');
  for (const one of staged) {
    if (one.clusterId === first.clusterId && one.revision === first.revision) continue;
    throw new BackupError('Member', 'the members staged different data');
  }
  return first;
}

/**
 * The restored cluster gets the planned membership. If that has changed, it might not reach quorum.
 */
async function requireSameMembers({ participants }: RestorePlan): Promise<void> {
  const idsIn = ({ members }: Survey): string => `${members.map(({ id }) => id).sort()}`;
  const isSame = await Promise.all(
    participants.map(async ({ port, survey }) => idsIn(await port.survey()) === idsIn(survey)),
  );
  if (!isSame.includes(false)) return;
  throw new BackupError(
    'Refused',
    'the membership has changed since the restore was planned. Wait until all expected members are ready, then run the restore again',
  );
}

async function dropAll({ participants, generation, clusterId }: RestorePlan): Promise<void> {
  await Promise.allSettled(participants.map(({ port }) => port.drop(generation, clusterId)));
}

/** One NAME=URL entry per URL, as in --initial-cluster. */
function membersOf({ survey, peerUrls }: Participant): string[] {
  return peerUrls.map((url) => `${survey.name}=${url}`);
}

interface Ready {
  readonly staged: Staged;
  readonly undo: Undo | undefined;
  readonly held: HeldWrites | undefined;
}

async function commitAll(
  plan: RestorePlan,
  options: InPlaceOptions,
  { staged, undo, held }: Ready,
): Promise<void> {
  const { participants, absent } = plan;
  let committed = 0;
  // Once a majority has switched, the remaining members cannot acknowledge writes on their own.
  const holder = () =>
    2 * committed > participants.length + absent.length ? undefined : held?.holder;
  const commit = async (one: Participant): Promise<string> => {
    try {
      await commitOne(one, plan, staged, { ...options, holder });
      committed++;
      return '';
    } catch (error) {
      return messageOf(error);
    }
  };
  const outcomes = await Promise.all(participants.map(commit));
  const missing = participants.filter((_, i) => outcomes[i] !== '');
  if (missing.length === 0) return;
  const reason = outcomes.find((outcome) => outcome !== '') ?? '';
  if (2 * missing.length > participants.length) throw await notCommitted(plan, undo, reason);
  const names = missing.map(({ name }) => name).join(', ');
  options.note(
    `could not commit on ${names} (${reason}); the other members are using the restored data`,
  );
}

/** The cluster counts as unchanged only if every member confirms that it has not committed. */
async function notCommitted(
  plan: RestorePlan,
  undo: Undo | undefined,
  reason: string,
): Promise<BackupError> {
  const surveys = await Promise.all(plan.participants.map(({ port }) => port.survey())).catch(
    () => undefined, // unknown
  );
  if (surveys?.every(({ generation }) => generation < plan.generation) !== true) {
    return new BackupError(
      'Member',
      `the members are unreachable (${reason}), and some may have committed; those switch to the restored data when they restart. Once they respond, check the cluster, and run the restore again if it still has the old data`,
    );
  }
  try {
    await undo?.();
  } catch (error) {
    return new BackupError(
      'Unclear',
      `no member committed (${reason}), but the restore request could not be cancelled (${messageOf(error)}). As long as the cluster has quorum, it keeps its current data and cancels the request automatically within a few minutes`,
    );
  }
  await dropAll(plan);
  return new BackupError('Member', `no member committed (${reason}); nothing has changed`);
}

/**
 * Retries, because a member that crashes keeps its staged data and can commit after it restarts.
 */
async function commitOne(
  { name, port }: Participant,
  { clusterId }: RestorePlan,
  staged: Staged,
  {
    access,
    holder,
    commitTimeoutMs = COMMIT_TIMEOUT_MS,
  }: InPlaceOptions & { readonly holder: () => string | undefined },
): Promise<void> {
  const deadline = Date.now() + commitTimeoutMs;
  for (;;) {
    try {
      await port.commit(staged, clusterId, holder());
      return;
    } catch (error) {
      // The member may have committed and exited before it could respond.
      const generationNow = await port.survey().then(
        (survey) => survey.generation,
        () => 0,
      );
      if (generationNow === staged.generation) return;
      const dataDir = access.dataDirs?.get(name);
      if (generationNow === 0 && dataDir !== undefined) {
        // The member is down, but its disk is local: commit there, and it switches on its next
        // start.
        if (await commitStaged(new RealDisk(), dataDir, staged.generation, staged.clusterId))
          return;
      }
      if (Date.now() > deadline) throw error;
      await sleep(COMMIT_PAUSE_MS);
    }
  }
}

function isRejectedLogin(error: unknown): boolean {
  const cause = isBackupError(error) ? error.cause : error;
  return isEtcdError(cause, 'AuthFailed') || isEtcdError(cause, 'UserEmpty');
}

async function untilServing(
  plan: RestorePlan,
  options: InPlaceOptions,
  clusterId: string,
): Promise<void> {
  const { access, note, snapshot } = options;
  // Each member reads the whole database to build its index.
  const { servingTimeoutMs = SERVING_TIMEOUT_MS + slowReadMs(snapshot.bytes) } = options;
  const deadline = Date.now() + servingTimeoutMs;
  let problem = '';
  for (;;) {
    // Use a new client each time, because broken connections reconnect with a backoff.
    const client = openClient(access);
    try {
      const members = await surveyMembers(client, POLL_TIMEOUT_MS);
      const restored = members.filter(
        ({ status }) => formatId(status.header.clusterId) === clusterId,
      );
      const [one] = restored;
      if (one !== undefined) {
        // This key is exempt from limits.
        await client.get('health', { endpoint: one.endpoint, timeoutMs: 1_000 });
        if (restored.length >= plan.participants.length) return;
        problem = `${restored.length} of ${plan.participants.length} members are serving`;
        if (Date.now() > deadline - servingTimeoutMs / 2) {
          note(`${problem}; the others will switch when they start`);
          return;
        }
      }
    } catch (error) {
      problem = messageOf(error);
      // The old cluster accepted these credentials, so it is the restored one that rejects them.
      if (isRejectedLogin(error))
        return note(
          'the restored cluster rejects these credentials, so not every member was checked. Use those of the restored data',
        );
    } finally {
      client.close();
    }
    if (Date.now() > deadline) {
      throw new BackupError(
        'Member',
        `the restore was committed, but the cluster is not serving yet: ${problem}. Check the member logs; the old data is kept next to the restored data`,
      );
    }
    await sleep(POLL_INTERVAL_MS);
  }
}
