/** Runs test/bench/load programs that a workload coordinates with other steps. */
import { loadBinary, LONG_TIMEOUT_MS } from '../lib/generator.ts';
import type { Cluster, Sample } from '../lib/workload.ts';
import { Background, run } from '../../support/process.ts';

/** The output of load/main.go. */
interface LoadResult {
  readonly operations: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly generatorCpuUs?: number;
  readonly extra?: Readonly<Record<string, number>>;
}

/** Runs a load immediately, to completion. */
export async function runLoad(name: string, args: readonly string[]): Promise<LoadResult> {
  const outcome = await run(loadBinary, [name, ...args], { timeoutMs: LONG_TIMEOUT_MS });
  if (outcome.code !== 0) throw new Error(outcome.stderr);
  return parse(outcome.stdout);
}

/** The flags that connect a load to all members. */
export function target(cluster: Cluster): string[] {
  return ['--endpoints', cluster.endpoints.join(','), ...cluster.clientFlags];
}

/** Sends requests at a steady rate while the caller performs an action. */
export class SteadyLoad {
  readonly #child: Background;

  private constructor(child: Background) {
    this.#child = child;
  }

  /** Connects without sending requests yet. */
  static async connect(cluster: Cluster, args: readonly string[]): Promise<SteadyLoad> {
    const words = ['steady', ...target(cluster), '--conns', '10', '--action', 'wait', ...args];
    const child = new Background(loadBinary, words);
    await child.until((output) => output.includes('ready\n'), LONG_TIMEOUT_MS);
    return new SteadyLoad(child);
  }

  /** Measures a baseline, then runs `action` under load. */
  async around(action: () => Promise<void>): Promise<Sample> {
    this.#child.write('go\n');
    await this.#child.until((output) => output.includes('steady\n'), LONG_TIMEOUT_MS);
    await action();
    this.#child.write('done\n');
    const { extra, ...sample } = parse(
      await this.#child.until((output) => /^\{.*\}\n/m.test(output), LONG_TIMEOUT_MS),
    );
    return { ...sample, figures: { ...extra } };
  }

  async end(): Promise<void> {
    await this.#child.stop('SIGKILL');
  }
}

function parse(output: string): LoadResult {
  return JSON.parse(/^\{.*\}$/m.exec(output)?.[0] ?? '{}') as LoadResult; // what its main.go prints
}
