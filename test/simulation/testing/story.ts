// Scripts a simulated cluster step by step.
import { present } from '../../../node/src/foundation/base/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import type { Host } from '../cluster/host.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { Scenario } from '../scenario.ts';
import { Scheduler } from '../world/scheduler.ts';
import { quietCluster } from './quiet-cluster.ts';

export const memberOn = ({ name, process }: Host): Member =>
  present(process?.member, `${name} is running`);

export class Story {
  readonly cluster: SimCluster;
  /** Why processes have exited on their own. */
  readonly exits = new Map<Host, string>();
  private readonly scheduler = new Scheduler((error) => {
    throw error;
  });

  constructor(change: Partial<Scenario>) {
    this.cluster = quietCluster(
      this.scheduler,
      7,
      change,
      (host, _how, reason) => void this.exits.set(host, reason),
    );
  }

  /** Starts these members, and waits until they serve. */
  async start(hosts: readonly Host[]): Promise<void> {
    for (const host of hosts) host.start();
    await this.until(() => hosts.every(({ process }) => process?.isServing === true));
  }

  get leader(): Host {
    return present(this.cluster.leader(), 'there is a leader');
  }

  forMs(spanMs: number): Promise<void> {
    return this.scheduler.run(this.scheduler.nowMs + spanMs);
  }

  async until(isDone: () => boolean): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + 60_000, isDone);
    if (!isDone()) throw new Error(`timed out waiting for ${String(isDone)}`);
  }

  /** Lets simulated time pass until the promise settles. */
  async result<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.until(() => isSettled);
    return promise;
  }
}
