// `npm stop`: stops the supervisor, or the members that a killed supervisor left running.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Paths } from './paths.ts';
import { Problem } from '../terminal/problem.ts';
import {
  stopProcesses,
  isAlive,
  readRun,
  removeRun,
  runningMembers,
  runningSupervisor,
} from './run-file.ts';

/** The supervisor gives each member ten seconds. */
const WAIT_MS = 30_000;

/** @throws Problem if the supervisor does not exit */
export async function stopCluster(paths: Paths): Promise<void> {
  const run = readRun(paths);
  const supervisor = await runningSupervisor(paths, run);
  if (supervisor !== undefined) {
    process.kill(supervisor, 'SIGTERM');
    const deadline = Date.now() + WAIT_MS;
    while (isAlive(supervisor)) {
      if (Date.now() > deadline)
        throw new Problem(
          `The supervisor (process ${supervisor}) did not exit within ${WAIT_MS / 1000} s; see .binnacle/logs/supervisor.log.`,
        );
      await sleep(50);
    }
    process.stdout.write('Stopped. The data is kept in .binnacle.\n');
    return;
  }
  const left = runningMembers(paths, run);
  if (left.size === 0) {
    process.stdout.write('Nothing is running.\n');
    return;
  }
  await stopProcesses([...left.values()]);
  removeRun(paths);
  const names = [...left.keys()].join(', ');
  process.stdout.write(
    `Stopped ${names}, left running by ${run ? 'an interrupted run' : 'a run whose files were deleted'}.\n`,
  );
}
