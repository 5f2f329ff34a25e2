// Waits for the cluster to reach the desired state, and prints progress.
import { setTimeout as sleep } from 'node:timers/promises';
import { Problem } from '../../node/src/terminal/problem.ts';
import type { Deployment } from './engine.ts';
import { findPodProblems, podProblemPrinter } from '../../node/src/kubectl/pod-watch.ts';
import { gatherProgress, type Followed } from './progress.ts';

const INTERVAL_MS = 1_500;
const PROBLEMS_INTERVAL_MS = 3_000;
const LIMIT_PER_QUOTA_STEP_MS = 20 * 60_000;

/** @throws Problem if the Job fails or the time limit passes */
export async function follow(followed: Followed): Promise<void> {
  const limitMs = followed.quotaSteps * LIMIT_PER_QUOTA_STEP_MS;
  const deadline = Date.now() + limitMs;
  let last = '';
  for (;;) {
    const { text, isDone, failure } = await gatherProgress(followed);
    if (text !== last) followed.print(text);
    last = text;
    if (failure !== undefined) throw new Problem(failure);
    if (isDone) return;
    if (Date.now() > deadline)
      throw new Problem(
        `The cluster is not ready after ${limitMs / 60_000} minutes: ${text}. Kubernetes keeps trying; see the problems above and \`${followed.kubectl.command} get events\`.`,
      );
    await sleep(INTERVAL_MS);
  }
}

/** Prints why pods are not starting while `work` runs. */
export async function showingPodProblems(
  { kubectl, settings, print }: Deployment,
  work: () => Promise<void>,
): Promise<void> {
  const selector = `app.kubernetes.io/name=binnacle,app.kubernetes.io/instance=${settings.config.name}`;
  const printProblems = podProblemPrinter(print);
  const done = new AbortController();
  const { signal } = done;
  const watching = (async () => {
    while (await sleep(PROBLEMS_INTERVAL_MS, true, { signal }).catch(() => false))
      printProblems(await findPodProblems(kubectl, selector).catch(() => []));
  })();
  try {
    await work();
  } finally {
    done.abort();
    await watching;
  }
}
