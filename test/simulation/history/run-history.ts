// Runs a scenario in which members lose more than Raft tolerates, so that histories can fork. The
// usual checkers assume a single history; the ledger replaces them.
import type { Violation } from '../checks/observer.ts';
import type { RunReport } from '../report.ts';
import type { Scenario } from '../scenario.ts';
import { SimRandom } from '../world/random.ts';
import { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';
import { playRound } from './plot.ts';
import { Stage } from './stage.ts';

const LIMIT_MS = 300_000;
const START_MS = 6_000;
/** Long enough for the last writes to reach the database files. */
const QUIET_MS = 4_000;

export async function runHistory(scenario: Scenario, trace: Trace): Promise<RunReport> {
  const violations: Violation[] = [];
  const violated = (check: string, text: string): void => {
    violations.push({ check, atMs: scheduler.nowMs, text });
    trace.add(scheduler.nowMs, 'faults', 'violation', `${check}: ${text.split('\n', 1)[0]}`);
  };
  const crashed = (error: unknown): void =>
    violated('crash', (error instanceof Error && error.stack) || String(error));
  const scheduler = new Scheduler(crashed);
  const random = new SimRandom(scenario.seed);
  const stage = new Stage(scenario, { scheduler, trace, random }, violated);
  let isOver = false;
  process.on('unhandledRejection', crashed);
  try {
    void play(stage, scenario, random.fork('plot')).then(() => (isOver = true));
    await scheduler.run(LIMIT_MS, () => isOver || violations.length > 0);
  } finally {
    process.off('unhandledRejection', crashed);
  }
  if (violations.length === 0) checkEnd(stage, isOver, violated);
  return {
    scenario,
    traceHash: trace.hash(),
    events: trace.count,
    simulatedMs: Math.round(scheduler.nowMs),
    requests: stage.requests,
    responded: stage.ledger.acknowledged.size,
    faults: stage.counts,
    elections: stage.ledger.elections,
    messages: stage.network.messages,
    diskOperations: stage.cluster.hosts.reduce(
      (sum, { disk }) => sum + disk.counters.operations,
      0,
    ),
    violations,
    trace: trace.events,
  };
}

async function play(stage: Stage, { calmMs }: Scenario, random: SimRandom): Promise<void> {
  const { scheduler } = stage;
  stage.begin();
  await scheduler.pause(START_MS);
  if (stage.members().length === 1 || random.onceIn(3)) await stage.addLearner(false);
  await playRound(stage, random);
  await scheduler.pause(calmMs);
  stage.isWriting = false;
  await scheduler.pause(QUIET_MS);
}

function checkEnd(
  stage: Stage,
  isOver: boolean,
  violated: (check: string, text: string) => void,
): void {
  if (!isOver) return violated('liveness', 'the run did not end');
  const hasLeader = stage.cluster.leader() !== undefined;
  for (const { name, process } of stage.members()) {
    const member = process?.member;
    // A stale disk that is known waits for all peers, including those that have stopped.
    if (!hasLeader || member === undefined || member.replica.diskCheck.isCollecting) continue;
    if (member.leader === 0n || process?.isServing !== true)
      violated('liveness', `${name} neither follows the leader nor stops`);
  }
}
