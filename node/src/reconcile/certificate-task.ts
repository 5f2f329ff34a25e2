// The task for certificates and the TLS policy: observe, plan, check the gate, and act.
import type { KitFile } from '../kubernetes/index.ts';
import { act } from './act.ts';
import { shortfalls } from './gates.ts';
import { leafCertificate, leafFingerprint } from './certificates.ts';
import { ROLES, probeSecret } from './names.ts';
import { observe, type Snapshot } from './objects.ts';
import { plan } from './plan.ts';
import { queryAll, refresh } from './pods.ts';
import type { Action, PlanInput, Step } from './step.ts';
import { ROTATION_DONE, eventOf, textOf } from './messages.ts';
import {
  ReconcileError,
  STOPPED,
  WaitTimer,
  acted,
  failed,
  progressing,
  upToDate,
  waitingText,
  type Outcome,
  type StepInput,
  type Task,
  type TaskDeps,
  type TaskOptions,
} from './task.ts';

const LOADING_MS = 30_000;

export interface CertificateDeps extends Omit<TaskDeps, 'queryPod'> {
  /** Brings the Secrets of declared clients up to date with the cluster's own. */
  readonly syncClientSecrets?: () => Promise<ClientProgress>;
}

export interface ClientProgress {
  /** One line for each client whose certificate cert-manager has yet to replace. */
  readonly awaited: readonly string[];
  /** When a client's Secret was last written, or 0. */
  readonly writtenMs: number;
}

/** Repeated, because a kubelet may sync before its cache has the new Secret. */
const REFRESH_EVERY_MS = 5000;
/** Caps the extra wait for clock skew, so that a restart does not repeat a long grace period. */
const MAX_SKEW_WAIT_MS = 5 * 60_000;
/**
 * On a first installation, stop waiting for members after this long without failing, because image
 * pulls can be slow.
 */
const FIRST_WAIT_MS = 60_000;
/** Secrets that are replaced one at a time can be invalid for a moment. */
const INVALID_WAIT_MS = 20_000;

const STAGE_BEFORE: Partial<Record<Action['kind'], string>> = {
  'activate-ca': 'CA rotation 1/3, ',
  'end-rotation': 'CA rotation 2/3, ',
};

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

export class CertificateTask implements Task {
  private readonly world: CertificateDeps;
  private readonly options: TaskOptions;
  private readonly timer: WaitTimer;
  /** Something was written that not every member is known to have loaded. */
  private hasChanged = false;
  private probe: PlanInput['probe'] = 'due';
  private isInstalling = false;
  private hasRotated = false;
  private refreshedMs = 0;
  /** The write times annotated on the Secrets and the policy, and when this task first saw them. */
  private seen = { writes: '', sinceMs: 0 };
  /** The writes that the Secrets of declared clients are known to include. */
  private passedOn: { writes: string; writtenMs: number } | undefined;

  constructor(world: CertificateDeps, options: TaskOptions) {
    this.world = world;
    this.options = options;
    this.timer = new WaitTimer(world.now);
  }

  async describeNextStep(kit: KitFile, reissue: readonly string[]): Promise<string> {
    const { gate, action } = (await this.planStep(kit, reissue)).step;
    const once = gate === undefined || action.kind === 'done' ? '' : `, once ${gate.title}`;
    return `${textOf(action, kit)}${once}`;
  }

  async step({ kit, isNew, reissue }: StepInput): Promise<Outcome> {
    if (isNew) {
      this.timer.reset();
      this.probe = 'due';
    }
    const { snapshot, step } = await this.planStep(kit, reissue);
    const { action, gate } = step;
    if (action.kind === 'fail') {
      const limitMs = Math.min(INVALID_WAIT_MS, this.options.gateTimeoutMs);
      return (this.timer.elapsedMs('invalid') > limitMs ? failed : progressing)(action.message);
    }
    // Members change their URLs through Raft.
    if (action.kind === 'set-policy' && gate && snapshot.statefulSet?.spec?.replicas === 0)
      return STOPPED;
    const obstacle = await this.obstacleTo(kit, snapshot, step);
    if (obstacle !== undefined) return this.wait(kit, obstacle, action);
    this.timer.reset();
    return action.kind === 'done'
      ? this.finish(kit, snapshot)
      : this.perform(kit, snapshot, action);
  }

  private async planStep(kit: KitFile, retired: readonly string[]) {
    const snapshot = await observe(this.world.api, kit, this.world.now());
    this.noteWrites(snapshot);
    if (snapshot.observed.policy === undefined) this.isInstalling = !snapshot.observed.hasRecord;
    const step = plan({
      kit,
      observed: snapshot.observed,
      now: this.world.now(),
      clientGraceMs: graceMs(kit, this.options),
      changed: this.hasChanged,
      probe: this.probe,
      retired,
    });
    return { snapshot, step };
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

  private async wait(kit: KitFile, obstacle: Obstacle, { kind }: Action): Promise<Outcome> {
    const { api, now } = this.world;
    const { title, lines, pods, hasKnownEnd } = obstacle;
    if (pods.length > 0 && now().getTime() - this.refreshedMs >= REFRESH_EVERY_MS) {
      await refresh(api, kit, pods, now());
      this.refreshedMs = now().getTime();
    }
    const waitedMs = this.timer.elapsedMs(title);
    const isLate = !hasKnownEnd && waitedMs > this.options.gateTimeoutMs;
    // Nothing depends on the last gate, so a member that stays down does not fail every deployment.
    if (kind === 'done' && (isLate || (this.isInstalling && waitedMs > FIRST_WAIT_MS)))
      this.hasChanged = false;
    const [stage = '', text] = [STAGE_BEFORE[kind], waitingText(title, lines)];
    return isLate ? failed(`${stage}timed out ${text}`) : progressing(`${stage}${text}`);
  }

  private async perform(kit: KitFile, snapshot: Snapshot, action: Action): Promise<Outcome> {
    const { api, now, emitEvent } = this.world;
    await act({ api, kit, snapshot, now: now() }, action);
    if (action.kind === 'request-reissue' && action.secret === probeSecret(kit))
      this.probe = 'requested';
    else this.hasChanged = true;
    if (action.kind === 'end-rotation') this.hasRotated = true;
    const event = eventOf(action, kit);
    if (event !== undefined) await emitEvent(event);
    return acted(textOf(action, kit));
  }

  private async finish({ tls }: KitFile, { observed }: Snapshot): Promise<Outcome> {
    if (this.hasRotated) await this.world.emitEvent(ROTATION_DONE);
    this.hasRotated = this.hasChanged = this.isInstalling = false;
    this.probe = undefined;
    if (tls.mode === 'plain') return upToDate('TLS is off');
    const ends = ROLES.map((role) => Number(leafCertificate(observed.leaves[role])?.validToDate));
    return upToDate(`${tls.mode} TLS, valid until ${new Date(Math.min(...ends)).toISOString()}`);
  }
}

/** @throws ReconcileError if the reconciler does not issue the certificates */
export function leavesToRetire({ tls }: KitFile, { observed }: Snapshot): string[] {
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
  { clientGraceMs }: Pick<TaskOptions, 'clientGraceMs'>,
): number {
  const deliveryMs = clientGraceSeconds === undefined ? clientGraceMs : clientGraceSeconds * 1000;
  return deliveryMs === 0 ? 0 : deliveryMs + LOADING_MS;
}
