// The task for certificates and the TLS policy: observe, plan, check the gate, and act.
import type { KitFile } from '../cluster-config/index.ts';
import {
  ROTATION_DONE,
  act,
  eventOf,
  leafFingerprint,
  observe,
  plan,
  reviewCertificates,
  shortfalls,
  textOf,
  type Action,
  type PlanInput,
  type Reports,
  type Snapshot,
  type Step,
} from '../rotation/index.ts';
import { closeUntilFirstPass } from './clients/first-start.ts';
import { probeIntervalMs, validityOf, withRemarks } from './certificate-report.ts';
import { ClientGrace, graceMs, type GraceDeps } from './client-grace.ts';
import { withClientNames } from './client-names.ts';
import { endpointOf } from './clients/secret-contents.ts';
import { recordGenerations, tlsGenerations } from './generations.ts';
import { ROLES, probeSecret } from '../rotation/names.ts';
import { awaitClients, cutOffText, keptForClients, outdatedLines } from './old-clients.ts';
import { queryAll, refresh } from './pods.ts';
import {
  ReconcileError,
  STOPPED,
  WaitTimer,
  acted,
  degraded,
  failed,
  progressing,
  waitingText,
  type Outcome,
  type StepInput,
  type Task,
  type TaskDeps,
  type TaskOptions,
} from './task.ts';

type CertificateDeps = Omit<TaskDeps, 'queryPod'> & GraceDeps;

/** A pod refresh is repeated, because a kubelet may sync before its cache has the new Secret. */
const REFRESH_EVERY_MS = 5000;
const NOTICE_MS = 24 * 3_600_000;
/**
 * On a first installation, stop waiting for members after this long without failing, because image
 * pulls can be slow.
 */
const FIRST_WAIT_MS = 60_000;
/** Secrets that are replaced one at a time can be invalid for a moment. */
const INVALID_WAIT_MS = 20_000;

const STAGE_BEFORE: Partial<Record<Action['kind'], string>> = {
  'activate-ca': 'CA rotation 1/3, ',
  'announce-old-ca': 'CA rotation 2/3, ',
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
  /** How long the issuer's certificates have had the same errors. */
  private readonly errorTimer: WaitTimer;
  /** Something was written that not every member is known to have loaded. */
  private hasChanged = false;
  private probe: PlanInput['probe'] = 'due';
  private isInstalling = false;
  private hasRotated = false;
  private refreshedMs = 0;
  private nextProbeMs = Infinity;
  private readonly grace: ClientGrace;
  /** What the last rotation left for people to do. */
  private leftOver = { notices: new Array<string>(), untilMs: 0 };

  constructor(world: CertificateDeps, options: TaskOptions) {
    this.world = world;
    this.options = options;
    this.timer = new WaitTimer(world.now);
    this.errorTimer = new WaitTimer(world.now);
    this.grace = new ClientGrace(world);
  }

  async describeNextStep(kit: KitFile, reissue: readonly string[]): Promise<string> {
    const { step, remarks } = await this.planStep(kit, reissue);
    const { gate, action } = step;
    const once = gate === undefined || action.kind === 'done' ? '' : `, once ${gate.title}`;
    return [`${textOf(action, kit)}${once}`, ...remarks.map(({ message }) => message)].join('\n');
  }

  async step({ kit, isNew, reissue }: StepInput): Promise<Outcome> {
    const { api, now } = this.world;
    if (isNew) this.timer.reset();
    if (isNew || now().getTime() > this.nextProbeMs) this.probe = 'due';
    const { snapshot, step, remarks } = await this.planStep(kit, reissue);
    const service = endpointOf(kit, { accept: 'mutual', advertise: 'https' });
    const query = withClientNames(this.world, service, snapshot.observed.leaves.client);
    const reports: Reports = step.gate
      ? await queryAll(api, kit, snapshot.observed.replicas, query)
      : new Map();
    const outcome = await this.take(kit, snapshot, step, reports);
    const earlier = now().getTime() < this.leftOver.untilMs ? this.leftOver.notices : [];
    const ignored = outcome.hasActed
      ? []
      : await recordGenerations(api, kit, tlsGenerations(kit, snapshot.observed));
    const notices = [...(step.notice === undefined ? earlier : [step.notice]), ...ignored];
    const outdatedClients = outcome.reason === 'Progressing' ? [] : outdatedLines(reports);
    const reported = {
      ...outcome,
      ...(notices.length > 0 && { notices }),
      ...(outdatedClients.length > 0 && { outdatedClients }),
    };
    const errors = remarks.filter(({ level }) => level === 'error').map(({ message }) => message);
    if (isNew) this.errorTimer.reset();
    return withRemarks(
      reported,
      remarks,
      this.errorTimer.elapsedMs(errors.join()) > this.invalidWaitMs,
    );
  }

  private get invalidWaitMs(): number {
    return Math.min(INVALID_WAIT_MS, this.options.gateTimeoutMs);
  }

  private async take(
    kit: KitFile,
    snapshot: Snapshot,
    step: Step,
    reports: Reports,
  ): Promise<Outcome> {
    const { action, gate, clients } = step;
    const { replicas } = snapshot.observed;
    if (action.kind === 'fail')
      return (this.timer.elapsedMs('invalid') > this.invalidWaitMs ? failed : progressing)(
        action.message,
      );
    if (action.kind === 'wait' && action.isForOperator) return degraded(action.message);
    // Members change their URLs through Raft.
    if (action.kind === 'set-policy' && gate && snapshot.statefulSet?.spec?.replicas === 0)
      return STOPPED;
    const obstacle = await this.obstacleTo(kit, replicas, step, reports);
    if (obstacle?.hasKnownEnd && step.inBackground) return keptForClients(step.inBackground);
    if (obstacle !== undefined) return this.wait(kit, obstacle, action);
    const waiting =
      clients && awaitClients(clients, reports, replicas, this.timer.elapsedMs('clients'));
    if (waiting?.reason === 'Deferred') this.hasChanged = false;
    if (waiting !== undefined) return waiting;
    if (action.kind === 'end-rotation') await this.noteLeftOver(step, reports);
    this.timer.reset();
    return action.kind === 'done'
      ? this.finish(kit, snapshot)
      : this.perform(kit, snapshot, action);
  }

  private async planStep(kit: KitFile, retired: readonly string[]) {
    const snapshot = await observe(this.world.api, kit, this.world.now());
    // Another process may have written the Secrets, and the members must load its change too.
    if (this.grace.noteWrites(snapshot.observed)) this.hasChanged = true;
    if (snapshot.observed.policy === undefined) this.isInstalling = !snapshot.observed.hasRecord;
    const { rejections, remarks } = await reviewCertificates(
      this.world.api,
      kit,
      snapshot.observed,
      this.world.now(),
    );
    const step = plan({
      kit,
      observed: snapshot.observed,
      now: this.world.now(),
      clientGraceMs: graceMs(kit, this.options),
      changed: this.hasChanged,
      probe: this.probe,
      retired,
      rejections,
    });
    return { snapshot, step, remarks };
  }

  private async noteLeftOver({ notice }: Step, reports: Reports): Promise<void> {
    const message = cutOffText(reports);
    const notices = [notice ?? [], message ?? []].flat();
    this.leftOver = { notices, untilMs: this.world.now().getTime() + NOTICE_MS };
    if (message !== undefined)
      await this.world.emitEvent({ reason: 'ClientsDisconnected', message });
  }

  private async obstacleTo(
    kit: KitFile,
    replicas: number,
    { gate, notBefore, action }: Step,
    reports: Reports,
  ): Promise<Obstacle | undefined> {
    if (action.kind === 'wait') return unissued([action.message]);
    const leavesCa = action.kind === 'announce-old-ca' || action.kind === 'end-rotation';
    const awaited = notBefore === undefined ? [] : await this.grace.passOn(kit, leavesCa);
    if (awaited.length > 0) return unissued(awaited);
    if (gate !== undefined) {
      const missing = shortfalls(gate, kit, replicas, reports);
      if (missing.length > 0) {
        const lines = missing.map(({ pod, reason: has }) => `${pod} ${has}`);
        const pods = missing.map(({ pod }) => pod);
        return { title: gate.title, lines, pods, hasKnownEnd: false };
      }
    }
    if (!notBefore || this.grace.isOver(notBefore, graceMs(kit, this.options))) return undefined;
    const title = 'clients have had time to load the Secrets';
    return { title, lines: [], pods: [], hasKnownEnd: true };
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
    // Members start as soon as they have a policy.
    const isFirst = action.kind === 'set-policy' && action.from === undefined;
    const withPolicy = isFirst ? await closeUntilFirstPass(api, kit, snapshot) : {};
    await act({ api, kit, snapshot, now: now(), withPolicy }, action);
    // The last refresh of the pods came before this write.
    this.refreshedMs = 0;
    if (action.kind === 'request-reissue' && action.secret === probeSecret(kit)) {
      this.probe = 'requested';
      this.nextProbeMs = now().getTime() + probeIntervalMs(snapshot.observed, now());
    } else if (action.kind !== 'copy-ca') this.hasChanged = true;
    if (action.kind === 'end-rotation') this.hasRotated = true;
    const event = eventOf(action, kit);
    if (event !== undefined) await emitEvent(event);
    return acted(textOf(action, kit));
  }

  private async finish(kit: KitFile, { observed }: Snapshot): Promise<Outcome> {
    if (this.hasRotated) await this.world.emitEvent(ROTATION_DONE);
    this.hasRotated = this.hasChanged = this.isInstalling = false;
    this.probe = undefined;
    return validityOf(kit, observed, this.world.now());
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
