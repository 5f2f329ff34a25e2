// The reconciler: one loop for each task, so that none holds up another, and one that publishes
// their status.
import { messageOf } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  CONDITION_TYPES,
  type ConditionType,
  type KubernetesApi,
  type ReconcilerStatus,
} from '../../kubernetes/index.ts';
import { kitConfigMap } from '../../kubernetes/object-names.ts';
import { readConfiguration } from '../configuration.ts';
import type { Task, TaskDeps, TaskOptions } from '../task.ts';
import { relabel } from '../relabel.ts';
import { markApplied, readDeployed } from './applied.ts';
import { StatusBoard, withdrawn, type Basis } from './status-board.ts';
import { FIRST_REQUEST, readStatus } from './status-store.ts';
import { TaskRunner, untilDue } from './task-runner.ts';
import { Wakeup, Watches, sleepUnlessAborted } from './wakeup.ts';

/** Collects the events of one deployment, and limits the rate of requests. */
const DEBOUNCE_MS = 200;
const PUBLISH_RETRY_MS = 2_000;
const PUBLISH_IDLE_MS = 10 * 60_000;

export type Tasks = Record<
  ConditionType,
  (deps: TaskDeps, mounted: KitFile, options: TaskOptions) => Task
>;

export interface ControlLoopOptions extends TaskOptions {
  readonly tasks: Tasks;
  readonly mounted: KitFile;
  readonly identity: string;
  /**
   * Whether `mounted` applies while its ConfigMap is missing. In a long-running process, the
   * mounted configuration may be outdated.
   */
  readonly trustsMounted: boolean;
  readonly reissue: readonly string[];
  readonly onStatus: (status: ReconcilerStatus) => void;
}

export type ControlLoopDeps = TaskDeps & { readonly api: KubernetesApi };

const failureTo = (action: string) => (error: unknown) =>
  `failed to ${action}, retrying: ${messageOf(error)}`;

export class ControlLoop {
  private readonly deps: ControlLoopDeps;
  private readonly options: ControlLoopOptions;
  private readonly signal: AbortSignal;
  private readonly watches: Watches;
  private readonly board: StatusBoard;
  private readonly publisher = new Wakeup();
  private readonly wakeups: Wakeup[] = [];
  private request = FIRST_REQUEST;
  private configuration = '';
  private changes = 0;
  private deployedVersion: string | undefined;
  /** A configuration whose common metadata has not been applied yet. */
  private unlabelled: KitFile | undefined;

  constructor(deps: ControlLoopDeps, options: ControlLoopOptions, signal: AbortSignal) {
    this.deps = deps;
    this.options = options;
    this.signal = signal;
    this.watches = new Watches(deps.api, signal);
    this.board = new StatusBoard(options.identity, deps.now());
  }

  /** Resolves when the signal is aborted. */
  async run(): Promise<void> {
    await Promise.all([this.runPublisher(), ...CONDITION_TYPES.map((type) => this.runTask(type))]);
  }

  private get basis(): Basis {
    const { configuration, request, changes } = this;
    return { configuration, request: request.serial, changes };
  }

  private wakeTasks(): void {
    for (const { wake } of this.wakeups) wake();
  }

  private async runTask(type: ConditionType): Promise<void> {
    const { options, signal } = this;
    const wakeup = new Wakeup();
    this.wakeups.push(wakeup);
    const deps = { ...this.deps, api: this.watches.apiFor(wakeup) };
    const task = options.tasks[type](deps, options.mounted, options);
    const runner = new TaskRunner(type, deps, options);
    let seen = '';
    while (!signal.aborted) {
      let { basis } = this;
      const reissue = [...options.reissue, ...this.request.reissue];
      const outcome = await runner.attempt(async () => {
        const { kit, id } = await this.readConfiguration(deps.api);
        basis = { ...basis, configuration: id };
        const isNew = seen !== `${id} ${basis.request}`;
        seen = `${id} ${basis.request}`;
        return task.step({ kit, isNew, reissue });
      });
      // The previous outcome keeps its basis, so it does not count for a later change or request.
      if (outcome !== undefined) this.board.record(type, basis, outcome, deps.now());
      this.publisher.wake();
      if (outcome?.hasActed === true) {
        this.changes++;
        this.wakeTasks();
      } else {
        await untilDue(task, outcome, wakeup);
        await sleepUnlessAborted(DEBOUNCE_MS, signal);
      }
    }
    task.close?.();
  }

  private async readConfiguration(api: TaskDeps['api']): Promise<{ kit: KitFile; id: string }> {
    const { mounted, trustsMounted } = this.options;
    const found = await readConfiguration(api, mounted);
    if (found === undefined && !trustsMounted)
      throw new Error(
        `ConfigMap ${kitConfigMap(mounted)} is missing; apply the configuration again`,
      );
    const { kit = mounted, id = '' } = found ?? {};
    if (id !== this.configuration) {
      this.unlabelled = kit;
      this.wakeTasks();
    }
    this.configuration = id;
    return { kit, id };
  }

  private async runPublisher(): Promise<void> {
    const api = this.watches.apiFor(this.publisher);
    let shown = '';
    while (!this.signal.aborted) {
      const labelling = await this.relabel().then(() => '', failureTo('label the objects'));
      const problem = await this.publish(api).then(
        () => labelling,
        failureTo('publish the status'),
      );
      if (problem !== '' && problem !== shown) this.deps.print(problem);
      shown = problem;
      await this.publisher.wait(problem === '' ? PUBLISH_IDLE_MS : PUBLISH_RETRY_MS);
      await sleepUnlessAborted(DEBOUNCE_MS, this.signal);
    }
    if (!this.options.trustsMounted)
      await this.withdraw().catch((error: unknown) => this.deps.print(messageOf(error)));
  }

  /** An upgrade stops this process first, and the next one may never start. */
  private async withdraw(): Promise<void> {
    const { api, now } = this.deps;
    const stored = await readStatus(api, this.options.mounted);
    if (stored.status?.reconciler !== this.options.identity) return;
    const status = withdrawn(stored.status, now());
    await stored.write({ status });
    await this.mark(api, status);
  }

  private async relabel(): Promise<void> {
    const kit = this.unlabelled;
    if (kit !== undefined) await relabel(this.deps.api, kit);
    if (this.unlabelled === kit) this.unlabelled = undefined;
  }

  private async publish(api: TaskDeps['api']): Promise<void> {
    const stored = await readStatus(api, this.options.mounted);
    if (stored.request.serial !== this.request.serial) this.wakeTasks();
    this.request = stored.request;
    const status = this.board.status(this.basis, stored.status, this.deps.now());
    try {
      await stored.write({ status });
    } finally {
      this.options.onStatus(status);
    }
    await this.mark(api, status);
  }

  private async mark(api: TaskDeps['api'], status: ReconcilerStatus): Promise<void> {
    const { mounted } = this.options;
    const deployed = await readDeployed(api, mounted);
    if (deployed === undefined) return;
    if (deployed.version === this.deployedVersion)
      return markApplied(api, mounted, deployed, status);
    // The outcomes so far may describe the previous deployment.
    this.deployedVersion = deployed.version;
    this.changes++;
    this.wakeTasks();
  }
}
