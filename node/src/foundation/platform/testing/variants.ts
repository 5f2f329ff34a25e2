/** Whether `.ci/run --all` runs the tests. */
export const isFullRun = Boolean(process.env['REPETITIONS']);

/** The cases of a slow test: the first by default, and all of them in a full run. */
export const variants = <const Case>(cases: readonly Case[]): readonly Case[] =>
  isFullRun ? cases : cases.slice(0, 1);
