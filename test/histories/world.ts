// The sites of one history, and what the operator knows about them.
import { execFileSync } from 'node:child_process';
import type { Setup } from './history.ts';
import { must, until, type Violation } from './invariants.ts';
import { Store, describe, type Fork, type Write } from './model.ts';
import type { Site, Surroundings } from './site.ts';
import { Traffic } from './traffic.ts';

export class World<S extends Site = Site> implements Surroundings {
  readonly directory: string;
  readonly setup: Setup;
  /** The data of the first site, and of its successors. */
  readonly store = new Store();
  readonly sites: S[] = [];
  readonly traffic = new Traffic((violation) => this.report(violation));
  /** A shell script that repeats what was done. */
  readonly transcript: string[] = [];
  /** The history goes on after these. */
  readonly violations: Violation[] = [];
  readonly #echo: (line: string) => void;

  constructor(directory: string, setup: Setup, echo: (line: string) => void) {
    this.directory = directory;
    this.setup = setup;
    this.#echo = echo;
  }

  readonly log = (line: string): void => {
    this.transcript.push(line);
    this.#echo(line);
  };

  add(site: S): void {
    this.sites.push(site);
    this.traffic.add(site);
  }

  report(violation: Violation): void {
    if (this.violations.some(({ invariant }) => invariant === violation.invariant)) return;
    this.violations.push(violation);
    this.log(`# violated (${violation.invariant}): ${violation.message.split('\n')[0]}`);
  }

  /** Runs in the directory of all sites. */
  shell(command: string): void {
    this.log(command);
    execFileSync('sh', ['-c', command], { cwd: this.directory });
  }

  primaryOf({ store }: Pick<Site, 'store'>): S | undefined {
    return this.sites.find((one) => one.role === 'primary' && one.store === store);
  }

  /** The sites in use that have the same data. */
  peersOf({ store }: Site): S[] {
    return this.sites.filter((one) => one.role !== 'unused' && one.store === store);
  }

  /** Resolves with the state after a write that began after this call. */
  async nextWrite(site: Site): Promise<Write> {
    const sinceMs = Date.now();
    await until('advice', `${site.name} to acknowledge a write`, () => {
      const outcome = this.traffic.outcomes.get(site) ?? 'no attempt';
      return typeof outcome === 'number' && outcome > sinceMs ? undefined : `${outcome}`;
    });
    return site.store.latest;
  }

  /** The operator was told that the store goes back to a state that `isPromised` accepts. */
  async goesBack(site: Site, to: string, isPromised: (state: Write) => boolean) {
    await this.nextWrite(site);
    const fork: Fork | undefined = site.store.forks.shift();
    const state = fork?.to ?? site.store.latest.parent!;
    const message = `${site.name} continues from ${describe(state)}, instead of ${to}`;
    must(isPromised(state), 'no loss', message);
    return fork;
  }
}
