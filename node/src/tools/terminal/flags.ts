// Parses flags as etcd's tools do: `--flag value`, `--flag=value` or `-w json`, anywhere before
// `--`.
import {
  FlagError,
  REPEAT_SEPARATOR,
  parseCommandLine,
  type FlagSyntax,
  type ParsedCommandLine,
  wholeNumberHint,
} from '../../foundation/base/index.ts';
// Bypasses the module's index, which loads the whole server.
import { durationMs } from '../../store/server-flags/duration.ts';
import { integerOf } from '../../store/server-flags/go-integer.ts';
import { InvalidFlagError } from './errors.ts';

export interface FlagSpec extends FlagSyntax {
  /** A `bool` accepts a value only after `=`. */
  readonly kind: 'bool' | 'text';
  /** The value type shown in help. Defaults to `string` or `bool`, according to `kind`. */
  readonly type?: 'int' | 'duration';
  readonly fallback: string;
  readonly usage: string;
  /** Accepted, but omitted from help. */
  readonly isHidden?: boolean;
  /** Values offered by shell completion. */
  readonly choices?: readonly string[];
}

export const textFlag = (name: string, fallback: string, usage: string): FlagSpec => ({
  name,
  kind: 'text',
  fallback,
  usage,
});

export const intFlag = (name: string, fallback: string, usage: string): FlagSpec => ({
  ...textFlag(name, fallback, usage),
  type: 'int',
});

export const durationFlag = (name: string, fallback: string, usage: string): FlagSpec => ({
  ...textFlag(name, fallback, usage),
  type: 'duration',
});

export const listFlag = (name: string, fallback: string, usage: string): FlagSpec => ({
  ...textFlag(name, fallback, usage),
  isList: true,
});

export const repeatableFlag = (name: string, usage: string): FlagSpec => ({
  ...textFlag(name, '', usage),
  isRepeatable: true,
});

export const boolFlag = (name: string, usage: string, fallback = false): FlagSpec => ({
  name,
  kind: 'bool',
  fallback: String(fallback),
  usage,
});

/** Typed access to the flags of one invocation. Errors name the flag and its value. */
export class Flags {
  private readonly values: ReadonlyMap<string, string>;
  private readonly given: ReadonlySet<string>;

  /** @param given names of the flags set on the command line or in the environment */
  constructor(values: ReadonlyMap<string, string>, given: ReadonlySet<string> = new Set()) {
    this.values = values;
    this.given = given;
  }

  /** False if the flag was left at its default. */
  isGiven(name: string): boolean {
    return this.given.has(name);
  }

  /** Returns a copy with different defaults. */
  withDefaults(defaults: Readonly<Record<string, string>>): Flags {
    const others = Object.entries(defaults).filter(([name]) => !this.isGiven(name));
    return new Flags(new Map([...this.values, ...others]), this.given);
  }

  /** Returns a copy in which each of `names` is replaced with the flag that has `prefix` before it. */
  withPrefixed(prefix: string, names: readonly string[]): Flags {
    const values = names.map((name) => [name, this.text(prefix + name)] as const);
    const given = this.given.difference(new Set(names));
    for (const name of names) if (this.isGiven(prefix + name)) given.add(name);
    return new Flags(new Map([...this.values, ...values]), given);
  }

  text(name: string): string {
    const value = this.values.get(name);
    if (value === undefined) throw new Error(`no flag ${name}`);
    return value;
  }

  /** Splits the value at commas. As in CSV, items can be quoted. */
  list(name: string): string[] {
    return this.text(name)
      .split(',')
      .map((one) => one.trim().replace(/^"(.*)"$/, '$1'))
      .filter((one) => one !== '');
  }

  /** Every value of a repeatable flag, in order. */
  all(name: string): string[] {
    return this.isGiven(name) ? this.text(name).split(REPEAT_SEPARATOR) : [];
  }

  bool(name: string): boolean {
    const text = this.text(name);
    if (['true', 't', '1'].includes(text.toLowerCase())) return true;
    if (['false', 'f', '0'].includes(text.toLowerCase())) return false;
    throw this.invalid(name, 'true or false');
  }

  /** Parses a 64-bit integer as Go does, and limits it to the safe range. */
  number(name: string): number {
    const value = integerOf(this.text(name));
    if (value === undefined || value >= 2n ** 64n)
      throw this.invalid(name, wholeNumberHint(name, this.text(name)));
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(value), Number.MAX_SAFE_INTEGER));
  }

  /** Parses a Go duration into milliseconds. A bare number means seconds. */
  durationMs(name: string): number {
    const text = this.text(name);
    const ms = /^\d+$/.test(text) ? Number(text) * 1000 : durationMs(text);
    if (ms === undefined) throw this.invalid(name, 'a duration such as 500ms or 5s');
    return ms;
  }

  choice<const Choice extends string>(name: string, choices: readonly Choice[]): Choice {
    const found = choices.find((choice) => choice === this.text(name));
    if (found === undefined) throw this.invalid(name, `one of ${choices.join(', ')}`);
    return found;
  }

  private invalid(name: string, wanted: string): InvalidFlagError {
    return new InvalidFlagError(
      `invalid argument ${JSON.stringify(this.text(name))} for --${name}: it must be ${wanted}`,
    );
  }
}

export interface ParsedLine extends Omit<ParsedCommandLine, 'values'> {
  readonly flags: Flags;
}

/**
 * @param environment looks up the value of a flag that is not on the command line
 * @throws InvalidFlagError for flags that are not in `specs`
 */
export function parseLine(
  argv: readonly string[],
  specs: readonly FlagSpec[],
  environment: (spec: FlagSpec) => string | undefined = () => undefined,
): ParsedLine {
  const { values, words, afterDashes } = lineOf(argv, specs);
  const given = new Map(values);
  for (const spec of specs) {
    const value = given.get(spec.name) ?? environment(spec);
    if (value !== undefined) given.set(spec.name, value);
  }
  const all = specs.map(({ name, fallback }) => [name, given.get(name) ?? fallback] as const);
  return { flags: new Flags(new Map(all), new Set(given.keys())), words, afterDashes };
}

function lineOf(argv: readonly string[], specs: readonly FlagSpec[]): ParsedCommandLine {
  try {
    return parseCommandLine(argv, specs);
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    const hint = error.suggestion === undefined ? '' : `; did you mean --${error.suggestion}?`;
    throw new InvalidFlagError(`${error.message}${hint}`);
  }
}
