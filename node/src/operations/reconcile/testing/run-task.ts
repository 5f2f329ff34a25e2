// Steps one task on a simulated clock, as `binnacle reconcile` does on the real one.
import type { KitFile } from '../../cluster-config/index.ts';
import { newestKit } from '../configuration.ts';
import { isKubernetesError, type ObjectApi } from '../../kubernetes/index.ts';
import { ReconcileError, acted, type Outcome, type Task } from '../task.ts';

const MAX_CHANGES = 500;

interface World {
  readonly api: ObjectApi;
  readonly sleep: (milliseconds: number) => Promise<void>;
  readonly print: (line: string) => void;
}

export function retryConflict(error: unknown): Outcome {
  if (!isKubernetesError(error) || ![404, 409].includes(error.status)) throw error;
  return acted(`conflict with another writer: ${error.message}`);
}

/** @throws ReconcileError if the task fails */
export async function runTask(task: Task, world: World, mounted: KitFile): Promise<Outcome> {
  let last: Outcome | undefined;
  for (let changes = 0; changes < MAX_CHANGES;) {
    const kit = (await newestKit(world.api, mounted)) ?? mounted;
    const outcome = await task.step({ kit, isNew: !last, reissue: [] }).catch(retryConflict);
    if (outcome.message !== last?.message) world.print(outcome.message);
    last = outcome;
    if (outcome.reason === 'Failed') throw new ReconcileError(outcome.message);
    if (outcome.reason !== 'Progressing') return outcome;
    if (outcome.hasActed === true) changes++;
    else await world.sleep(1000);
  }
  throw new Error(`the task does not converge: ${last?.message}`);
}
