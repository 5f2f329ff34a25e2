// A simulated cluster without clients, checks or faults, for tests that script their own.
import type { MemberObserver } from '../checks/observer.ts';
import { SimCluster, type ClusterParts } from '../cluster/sim-cluster.ts';
import type { Scenario } from '../scenario.ts';
import { Network } from '../world/network.ts';
import { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { Trace } from '../world/trace.ts';
import { scenarioWith } from './fake-runner.ts';

const ignore = (): void => {};
export const NO_OBSERVER: MemberObserver = {
  started: ignore,
  stopped: ignore,
  becameLeader: ignore,
  voted: ignore,
  sent: ignore,
  applied: ignore,
  installed: ignore,
  restored: ignore,
};

export function quietCluster(
  scheduler: Scheduler,
  seed: number,
  change: Partial<Scenario>,
  onEnd: ClusterParts['onEnd'] = (host, how, reason) => {
    throw new Error(`${host.name} exited: ${how} ${reason}`);
  },
  observer = NO_OBSERVER,
): SimCluster {
  const random = new SimRandom(seed);
  const scenario = scenarioWith({
    versions: [],
    network: { latencyMs: 1, jitterMs: 1, lossOneIn: 0, duplicateOneIn: 0, reorderOneIn: 0 },
    ...change,
  });
  return new SimCluster({
    scenario,
    scheduler,
    trace: new Trace(),
    observer,
    network: new Network(scheduler, random.fork('network'), () => scenario.network),
    random: random.fork('machines'),
    onEnd,
  });
}
