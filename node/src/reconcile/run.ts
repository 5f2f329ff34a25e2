// The job's main loop: observe, plan, wait for the gate and act, until nothing is left to do.
import { isKubernetesError, type EventText, type KitFile } from '../kubernetes/index.ts';
import { act } from './act.ts';
import { shortfalls } from './gates.ts';
import { leafFingerprint } from './certificates.ts';
import { ROLES, probeSecret } from './names.ts';
import { newestKit, observe, type Api, type Snapshot } from './objects.ts';
import { plan } from './plan.ts';
import { queryAll, refresh, type QueryMember } from './pods.ts';
import type { Action, PlanInput, Step } from './step.ts';
import { ROTATION_DONE, UP_TO_DATE, eventOf, textOf } from './messages.ts';

const LOADING_MS = 30_000;

export interface JobOptions {
  /** How long the members may take for one step. */
  readonly gateTimeoutMs: number;
  /** How long clients may take to load a Secret, unless kit.json sets it. */
  readonly clientGraceMs: number;
  /** Replace the leaf certificates that exist when the job starts. */
  readonly reissue?: boolean;
  /** Do not have cert-manager sign a probe certificate. */
  readonly skipsProbe?: boolean;
}

export interface JobWorld {
  readonly api: Api;
  readonly query: QueryMember;
  readonly now: () => Date;
  readonly sleep: (milliseconds: number) => Promise<void>;
  readonly print: (line: string) => void;
  /** Records an Event on the StatefulSet. Never rejects. */
  readonly emitEvent: (event: EventText) => Promise<void>;
  /** Brings the Secrets of declared clients up to date with the cluster's own. */
  readonly syncClientSecrets?: () => Promise<ClientProgress>;
}

export interface ClientProgress {
  /** One line for each client whose certificate cert-manager has yet to replace. */
  readonly awaited: readonly string[];
  /** When a client's Secret was last written, or 0. */
  readonly writtenMs: number;
}

const POLL_MS = 1000;
/** Repeated, because a kubelet may sync before its cache has the new Secret. */
const REFRESH_EVERY_MS = 5000;
/**
 * Caps the extra wait for clock skew. The job is replaced daily, so a grace period that long must
 * not restart with each run.
 */
const MAX_SKEW_WAIT_MS = 5 * 60_000;
/**
 * On a first installation, stop waiting for members after this long without failing, because image
 * pulls can be slow.
 */
const FIRST_WAIT_MS = 60_000;
/** More than any transition needs. A rotation combined with a mode change takes about 25. */
const MAX_WRITES = 100;

/** The desired state cannot be reached. The message explains why. */
export class ReconcileError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'ReconcileError';
  }
}

/** Why the next action must wait. */
interface Obstacle {
  readonly title: string;
  /** One line for each pod or other thing being waited for. */
  readonly lines: readonly string[];
  /** Pods whose mounted Secrets should be refreshed. */
  readonly pods: readonly string[];
  /** The wait ends at a known time, so it cannot time out. */
  readonly hasKnownEnd: boolean;
}

const unissued = (lines: readonly string[]): Obstacle => ({
  title: 'cert-manager has issued its Secrets',
  lines,
  pods: [],
  hasKnownEnd: false,
});

/** One run that reconciles the certificates and the TLS policy with kit.json. */
export class TlsJob {
  private readonly world: JobWorld;
  private kit: KitFile;
  private readonly options: JobOptions;
  private writes = 0;
  private hasChanged = false;
  private probe: PlanInput['probe'];
  /** Whether the job began before the installation, and whether only its members are missing. */
  private isNew = false;
  private isFirst = false;
  private hasRotated = false;
  private retired: readonly string[] | undefined;
  /** The write times annotated on the Secrets and the policy, and when this job first saw them. */
  private seen = { writes: '', sinceMs: 0 };
  /** The writes that the Secrets of declared clients are known to include. */
  private passedOn: { writes: string; writtenMs: number } | undefined;
  private waiting:
    { title: string; sinceMs: number; refreshedMs: number; shown: readonly string[] } | undefined;

  constructor(world: JobWorld, mounted: KitFile, options: JobOptions) {
    this.world = world;
    this.kit = mounted;
    this.options = options;
    this.probe = options.skipsProbe === true ? undefined : 'due';
  }

  /** Describes the next step. */
  async nextStep(): Promise<string> {
    const { kit, step } = await this.planStep();
    const gate = step.gate === undefined ? '' : `, once ${step.gate.title}`;
    return `${textOf(step.action, kit)}${gate}`;
  }

  /** @throws ReconcileError; the next run resumes from the same point */
  async run(): Promise<void> {
    while (this.writes < MAX_WRITES) {
      const { kit, snapshot, step } = await this.planStep();
      const obstacle = await this.obstacleTo(kit, snapshot, step);
      if (obstacle !== undefined) {
        if (await this.wait(kit, obstacle)) continue;
        return;
      }
      this.waiting = undefined;
      if (step.action.kind === 'done') return this.finish();
      await this.perform(kit, snapshot, step.action);
    }
    throw new ReconcileError(
      `the job did not converge after ${MAX_WRITES} writes; check whether another tool is modifying the same objects`,
    );
  }

  private async planStep(): Promise<{ kit: KitFile; snapshot: Snapshot; step: Step }> {
    this.kit = (await newestKit(this.world.api, this.kit)) ?? this.kit;
    const { kit } = this;
    const snapshot = await observe(this.world.api, kit, this.world.now());
    this.noteWrites(snapshot);
    if (snapshot.observed.policy === undefined) this.isNew = !snapshot.observed.hasRecord;
    this.isFirst = this.isNew && snapshot.observed.policy !== undefined;
    if (this.options.reissue === true) this.retired ??= leavesToRetire(kit, snapshot);
    const step = plan({
      kit,
      observed: snapshot.observed,
      now: this.world.now(),
      clientGraceMs: graceMs(kit, this.options),
      changed: this.hasChanged,
      probe: this.probe,
      retired: this.retired,
    });
    return { kit, snapshot, step };
  }

  private noteWrites({ observed: { leaves, policyWrittenAt } }: Snapshot): void {
    const times = [policyWrittenAt, ...ROLES.map((role) => leaves[role]?.writtenAt)];
    const writes = times.map((time) => time?.toISOString()).join();
    if (writes === this.seen.writes) return;
    // Another run may have made the change.
    this.hasChanged ||= this.seen.writes !== '';
    this.seen = { writes, sinceMs: this.world.now().getTime() };
  }

  private async obstacleTo(
    kit: KitFile,
    snapshot: Snapshot,
    { gate, notBefore, action }: Step,
  ): Promise<Obstacle | undefined> {
    if (action.kind === 'fail') throw new ReconcileError(action.message);
    if (action.kind === 'wait') return unissued([action.message]);
    const awaited = notBefore === undefined ? [] : await this.passOnToClients(kit, action);
    if (awaited.length > 0) return unissued(awaited);
    if (gate !== undefined) {
      const { replicas } = snapshot.observed;
      const reports = await queryAll(this.world.api, kit, replicas, this.world.query);
      const missing = shortfalls(gate, kit, replicas, reports);
      if (missing.length > 0) {
        const lines = missing.map(({ pod, reason: has }) => `${pod} ${has}`);
        const pods = missing.map(({ pod }) => pod);
        return { title: gate.title, lines, pods, hasKnownEnd: false };
      }
    }
    if (notBefore === undefined) return undefined;
    // Another job with a slow clock may have written them.
    const seenMs = this.seen.sinceMs + Math.min(graceMs(kit, this.options), MAX_SKEW_WAIT_MS);
    const clientsMs = (this.passedOn?.writtenMs ?? 0) + graceMs(kit, this.options);
    const leftMs = Math.max(notBefore.getTime(), seenMs, clientsMs) - this.world.now().getTime();
    if (leftMs <= 0) return undefined;
    const title = 'clients have had time to load the Secrets';
    return { title, lines: [], pods: [], hasKnownEnd: true };
  }

  /**
   * The grace period starts only when the declared clients' Secrets have been written too.
   * @returns the clients that still depend on a CA that the action removes
   */
  private async passOnToClients({ clients }: KitFile, action: Action): Promise<readonly string[]> {
    if (clients === undefined || this.passedOn?.writes === this.seen.writes) return [];
    const { awaited = [], writtenMs = 0 } = (await this.world.syncClientSecrets?.()) ?? {};
    if (awaited.length > 0 && action.kind === 'end-rotation') return awaited;
    this.passedOn = { writes: this.seen.writes, writtenMs };
    this.seen.sinceMs = this.world.now().getTime();
    return [];
  }

  /** Waits for one poll interval. @returns false to stop waiting */
  private async wait(kit: KitFile, obstacle: Obstacle): Promise<boolean> {
    const { title, lines, pods } = obstacle;
    const nowMs = this.world.now().getTime();
    if (this.waiting?.title !== title) {
      this.waiting = { title, sinceMs: nowMs, refreshedMs: 0, shown: [] };
      this.world.print(`waiting until ${title}`);
    }
    const waitedMs = nowMs - this.waiting.sinceMs;
    const limitMs = this.isFirst ? FIRST_WAIT_MS : this.options.gateTimeoutMs;
    const text = lines.join('; ');
    if (waitedMs > limitMs && !obstacle.hasKnownEnd) {
      if (this.isFirst) {
        this.world.print(`done; members that are still starting: ${text}`);
        return false;
      }
      throw new ReconcileError(
        `timed out after ${Math.round(limitMs / 1000)} s waiting until ${title}: ${text}. ` +
          'No progress is lost: the next run of the job resumes from here.',
      );
    }
    for (const line of lines) if (!this.waiting.shown.includes(line)) this.world.print(`  ${line}`);
    this.waiting.shown = lines;
    if (pods.length > 0 && nowMs - this.waiting.refreshedMs >= REFRESH_EVERY_MS) {
      await refresh(this.world.api, kit, pods, this.world.now());
      this.waiting.refreshedMs = nowMs;
    }
    await this.world.sleep(POLL_MS);
    return true;
  }

  private async perform(kit: KitFile, snapshot: Snapshot, action: Action): Promise<void> {
    const { api, print, emitEvent } = this.world;
    this.writes++;
    const isProbe = action.kind === 'request-reissue' && action.secret === probeSecret(kit);
    try {
      await act({ api, kit, snapshot, now: this.world.now() }, action);
    } catch (error) {
      const isRace =
        isKubernetesError(error, 'Conflict') || isKubernetesError(error, 'AlreadyExists');
      if (!isRace) throw error;
      print(`conflict with another writer, retrying: ${textOf(action, kit)}`);
      return;
    }
    print(textOf(action, kit));
    if (isProbe) this.probe = 'requested';
    else this.hasChanged = true;
    if (action.kind === 'end-rotation') this.hasRotated = true;
    const event = eventOf(action, kit);
    if (event !== undefined) await emitEvent(event);
  }

  private async finish(): Promise<void> {
    if (this.hasRotated) await this.world.emitEvent(ROTATION_DONE);
    this.world.print(this.hasChanged ? 'done' : UP_TO_DATE);
  }
}

/** @throws ReconcileError if the job does not issue the certificates */
function leavesToRetire({ tls }: KitFile, { observed }: Snapshot): string[] {
  if (tls.mode === 'plain')
    throw new ReconcileError('there are no certificates to rotate: tls.mode is plain');
  if (tls.issuer !== 'self' && tls.certManager === undefined)
    throw new ReconcileError(
      `no certificate was rotated: tls.issuer is ${tls.issuer}. Put new certificates in its Secrets; members load them automatically`,
    );
  return ROLES.map((role) => leafFingerprint(observed.leaves[role]));
}

/**
 * How long to wait for clients: first for kubelets to deliver the Secret, then for applications to
 * load it.
 */
export function graceMs(
  { tls: { clientGraceSeconds } }: KitFile,
  { clientGraceMs }: Pick<JobOptions, 'clientGraceMs'>,
): number {
  const deliveryMs = clientGraceSeconds === undefined ? clientGraceMs : clientGraceSeconds * 1000;
  return deliveryMs === 0 ? 0 : deliveryMs + LOADING_MS;
}
