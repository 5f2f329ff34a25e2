// A deliberate bug. It is a source patch that hook.ts applies at load time in a simulation process,
// so production code needs no switch for it.

export interface Mutant {
  /** Lower case with hyphens; unique. */
  readonly name: string;
  /** What the store does wrong. */
  readonly bug: string;
  /** The bug's origin: an etcd issue such as `etcd #14370`, `textbook` or `Binnacle only`. */
  readonly like: string;
  /** The source file, relative to node/src. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /**
   * Profiles, or scenario files relative to test/simulation, that can expose the bug, most likely
   * first. `outage/NAME` selects one kind of outage, and `search/NAME` one exhaustive search.
   * `rules/NAME.test.ts` runs that file of tests instead. Default: all profiles.
   */
  readonly profiles?: readonly string[] | undefined;
}

/** The patch no longer matches the source. */
export class StaleMutantError extends Error {
  override readonly name = 'StaleMutantError';
}

/** @throws StaleMutantError naming the mutant to update */
export function mutate(mutant: Mutant, source: string): string {
  const pieces = source.split(mutant.find);
  if (pieces.length !== 2) {
    throw new StaleMutantError(
      `the text that mutant ${mutant.name} replaces stands ${pieces.length - 1} times in node/src/${mutant.file}, not once: bring the mutant up to date`,
    );
  }
  return pieces.join(mutant.replace);
}
