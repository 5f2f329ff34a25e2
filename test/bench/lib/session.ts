/** Decides what runs when: the rounds, the order of the servers, resuming and the time limit. */
import { stagesOf, type Stage, type Turn } from './stage.ts';
import { FAILED, isMeasured, type Figures, type Round } from './statistics.ts';
import type { Row } from './table.ts';
import type { Server, Workload } from './workload.ts';

export interface SessionOptions {
  readonly rounds: number;
  /** The rounds of workloads that take minutes. */
  readonly longRounds: number;
  /** A round of a stage is skipped if it would end after this time. */
  readonly limitMs: number;
  /** Results of an interrupted run. Only what they lack is measured. */
  readonly earlier: readonly Row[];
  readonly elapsedMs: () => number;
  readonly open: (stage: Stage, server: Server) => Promise<Turn>;
  /** Called with all results whenever one is added. */
  readonly save: (rows: readonly Row[]) => void;
  readonly log: (line: string) => void;
}

/** The share of the time limit that is reserved for the workloads on a dataset. */
const DATASET_SHARE = 0.4;

const NAMES = { ours: 'Binnacle', etcd: 'etcd' } as const;

export class Session {
  readonly failures: string[] = [];
  /** What did not fit in the time limit. */
  readonly skipped: string[] = [];
  readonly #options: SessionOptions;
  readonly #rounds: Map<string, Round[]>;
  /** How long each workload last took. */
  readonly #tookMs = { ours: new Map<Workload, number>(), etcd: new Map<Workload, number>() };

  /** How long each stage's cluster last took to start. Only the first start creates a dataset. */
  readonly #openMs = new Map<Stage, number>();

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#rounds = new Map(options.earlier.map(({ name, rounds }) => [name, [...rounds]]));
  }

  /** Workloads on a dataset come last, because they leave the disk and the page cache busy. */
  async run(workloads: readonly Workload[]): Promise<Row[]> {
    const stages = stagesOf(workloads);
    for (const isLast of [false, true]) {
      const part = stages.filter(({ dataset }) => (dataset !== undefined) === isLast);
      const reserved = isLast || part.length === stages.length ? 0 : DATASET_SHARE;
      const limitMs = this.#options.limitMs * (1 - reserved);
      for (let round = 0; round < this.#options.rounds; round++) {
        for (const stage of part) await this.#runRound(stage, round, limitMs);
      }
    }
    return this.#rows();
  }

  async #runRound(stage: Stage, round: number, limitMs: number): Promise<void> {
    const { rounds, elapsedMs, log } = this.#options;
    const order: readonly Server[] = round % 2 === 0 ? ['ours', 'etcd'] : ['etcd', 'ours'];
    const groups = stage.setup?.isSimultaneous === true ? [order] : order.map((each) => [each]);
    const turns = groups.map((servers) => ({
      servers,
      workloads: stage.workloads.filter((each) =>
        servers.some((server) => this.#isPending(each, round, server)),
      ),
    }));
    if (turns.every(({ workloads }) => workloads.length === 0)) return;
    const title = `round ${round + 1} of ${rounds}: ${stage.title}`;
    const expectedMs = turns
      .flatMap(({ servers, workloads }) =>
        servers.flatMap((server) => workloads.map((each) => this.#tookMs[server].get(each))),
      )
      .reduce<number>((sum, ms) => sum + (ms ?? 0), 2 * (this.#openMs.get(stage) ?? 0));
    if (elapsedMs() + expectedMs > limitMs) {
      this.skipped.push(title);
      log(`${title}: skipped, because it would exceed the time limit`);
      return;
    }
    log(title);
    for (const { servers, workloads } of turns)
      await this.#runTurns(stage, servers, workloads, round);
  }

  #isPending(workload: Workload, round: number, server: Server): boolean {
    if (workload.isLong === true && round >= this.#options.longRounds) return false;
    return !isMeasured(this.#rounds.get(workload.name)?.[round]?.[server]);
  }

  /**
   * Starts the servers in the given order, and measures them at the same time. After a failure a
   * cluster may be broken, so the next workload gets new ones.
   */
  async #runTurns(
    stage: Stage,
    servers: readonly Server[],
    workloads: readonly Workload[],
    round: number,
  ): Promise<void> {
    let turns: Turn[] = [];
    for (const [index, workload] of workloads.entries()) {
      try {
        if (turns.length === 0) await this.#open(stage, servers, turns);
      } catch (error) {
        // A cluster that does not start would make each of the others wait just as long.
        const server = servers[turns.length]!;
        this.#fail(workload, server, round, error);
        for (const each of workloads.slice(index)) this.#add(each, round, server, FAILED);
        break;
      }
      const beganMs = this.#options.elapsedMs();
      const results = await Promise.all(
        turns.map((turn, n) => this.#measure(turn, workload, servers[n]!, round)),
      );
      for (const [n, server] of servers.entries()) {
        this.#tookMs[server].set(workload, (this.#options.elapsedMs() - beganMs) / servers.length);
        this.#add(workload, round, server, results[n]!);
      }
      if (!results.includes(FAILED)) continue;
      for (const turn of turns) await this.#close(turn);
      turns = [];
    }
    for (const turn of turns) await this.#close(turn);
  }

  async #open(stage: Stage, servers: readonly Server[], turns: Turn[]): Promise<void> {
    const { open, elapsedMs } = this.#options;
    for (const server of servers) {
      const beganMs = elapsedMs();
      turns.push(await open(stage, server));
      this.#openMs.set(stage, elapsedMs() - beganMs);
    }
  }

  async #measure(turn: Turn, workload: Workload, server: Server, round: number): Promise<Figures> {
    const { log } = this.#options;
    try {
      const figures = await turn.measure(workload);
      log(`  ${NAMES[server].padEnd(9)}${workload.name.padEnd(36)}${summaryOf(figures)}`);
      return figures;
    } catch (error) {
      this.#fail(workload, server, round, error);
      log(turn.logTails());
      return FAILED;
    }
  }

  #fail({ name }: Workload, server: Server, round: number, error: unknown): void {
    const what = `${name} on ${NAMES[server]}, round ${round + 1}`;
    this.failures.push(what);
    const reason = error instanceof Error ? error.message : String(error);
    this.#options.log(`  FAILED ${what}: ${reason}`);
  }

  async #close(turn: Turn): Promise<void> {
    await turn.close().catch((error: unknown) => {
      this.#options.log(`  could not clean up: ${String(error)}`);
    });
  }

  #add({ name }: Workload, round: number, server: Server, figures: Figures): void {
    const rounds = this.#rounds.get(name) ?? [];
    while (rounds.length <= round) rounds.push({ ours: {}, etcd: {} });
    rounds[round] = { ...rounds[round]!, [server]: figures };
    this.#rounds.set(name, rounds);
    this.#options.save(this.#rows());
  }

  #rows(): Row[] {
    return [...this.#rounds].map(([name, rounds]) => ({ name, rounds }));
  }
}

const SUMMARY = [
  'nodes',
  'startMs',
  'actionMs',
  'gapMs',
  'failedRequests',
  'slowRequests',
  'perSecond',
  'p99Ms',
  'cpuUs',
  'cpuMillicores',
];

function summaryOf(figures: Figures): string {
  return SUMMARY.filter((name) => figures[name] !== undefined)
    .map((name) => `${name}=${Number(figures[name]?.toPrecision(3))}`)
    .join(' ');
}
