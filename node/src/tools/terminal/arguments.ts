// Rejects arguments and flags that a command would ignore, because ignoring them does something
// other than what the user asked for.
import { UsageError } from './errors.ts';
import type { Flags } from './flags.ts';
import type { Command } from './program.ts';

/**
 * The number of arguments that a usage string allows: 2 for `<key> [range_end]`, unlimited for
 * `<file>…`.
 */
export function maxArguments(parameters = ''): number {
  if (parameters.includes('…')) return Infinity;
  return parameters.match(/<[^>]*>|\[[^\]]*\]|\w\S*/g)?.length ?? 0;
}

/**
 * etcd's tools ignore most extra arguments, and scripts pass empty variables and `--flag true`. Any
 * other word may change what the user meant, which matters unless the command only reads.
 */
export function withoutHarmlessSurplus(args: readonly string[], command: Command): string[] {
  const onlyReads = /^(endpoint .*|(member|lease) list|get|version)$/.test(command.name);
  const max = maxArguments(command.parameters);
  return args.filter((word, i) => i < max || !(onlyReads || word === '' || word === 'true'));
}

/** @throws UsageError when there are more arguments than `parameters` allows */
export function rejectSurplus(args: readonly string[], command: string, parameters = ''): void {
  const max = maxArguments(parameters);
  if (args.length <= max) return;
  const surplus = args
    .slice(max)
    .map((one) => (/^[\w./:=-]+$/.test(one) ? one : JSON.stringify(one)));
  throw new UsageError(
    max === 0
      ? `${command} takes no arguments: ${surplus.join(' ')}`
      : `too many arguments for "${command} ${parameters}": ${surplus.join(' ')}`,
  );
}

/**
 * @param when completes "--flag has no effect …"
 * @throws UsageError if any of the flags is set
 */
export function rejectFlags(flags: Flags, names: readonly string[], when: string): void {
  const given = names.find((name) => flags.isGiven(name));
  if (given !== undefined) throw new UsageError(`--${given} has no effect ${when}; remove it`);
}

/**
 * Returns the flag name and value that select a backup. A positional argument counts as `nameFlag`.
 * @throws UsageError for more than one selector, or an empty one: an unset shell variable must not
 * select the newest backup
 */
export function backupSelector(
  [argument]: readonly string[],
  flags: Flags,
  [nameFlag, ...others]: readonly [string, ...string[]],
): { flag: string; value: string } | undefined {
  const given = [
    ...(argument === undefined ? [] : [{ label: 'NAME', flag: nameFlag, value: argument }]),
    ...[nameFlag, ...others]
      .filter((flag) => flags.isGiven(flag))
      .map((flag) => ({ label: `--${flag}`, flag, value: flags.text(flag) })),
  ];
  const empty = given.find(({ value }) => value === '');
  if (empty !== undefined)
    throw new UsageError(
      `${empty.label} is empty: specify a value, or omit it to use the newest backup`,
    );
  if (given.length > 1)
    throw new UsageError(`use only one of ${given.map(({ label }) => label).join(' and ')}`);
  return given[0];
}
