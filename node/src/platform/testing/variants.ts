/** The cases of a slow test: the first by default, and all of them in `.ci/run --all`. */
export const variants = <const Case>(cases: readonly Case[]): readonly Case[] =>
  process.env['REPETITIONS'] ? cases : cases.slice(0, 1);
