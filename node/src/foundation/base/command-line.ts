// Command-line parsing shared by the server and all tools. Callers interpret the values and format
// the errors.
import { nearest } from './nearest.ts';

/** What the parser needs to know about a flag. */
export interface FlagSyntax {
  readonly name: string;
  /** A `bool` flag takes a value only in the form `--flag=value`. */
  readonly kind: string;
  /** A single letter. */
  readonly short?: string;
  /** An alternative single letter. */
  readonly alias?: string;
  /**
   * The value is a comma-separated list, and repeating the flag appends to it. For other flags the
   * last value wins.
   */
  readonly isList?: boolean;
  /**
   * May be repeated, with values that can contain commas. They are joined by `REPEAT_SEPARATOR`.
   */
  readonly isRepeatable?: boolean;
}

/** No process argument can contain it. */
export const REPEAT_SEPARATOR = '\0';

export interface ParsedCommandLine {
  /** Raw values by flag name. */
  readonly values: ReadonlyMap<string, string>;
  /** Positional arguments. */
  readonly words: readonly string[];
  /** The arguments after `--`; undefined if there is no `--`. */
  readonly afterDashes: readonly string[] | undefined;
}

export class FlagError extends Error {
  /** The flag as typed, without its value. */
  readonly flag: string;
  /** False when the flag exists but its value is missing. */
  readonly isUnknown: boolean;
  /** The name of a similar flag, for a "did you mean" hint. */
  readonly suggestion: string | undefined;

  constructor(flag: string, isUnknown: boolean, suggestion?: string) {
    super(isUnknown ? `unknown flag: ${flag}` : `flag needs an argument: ${flag}`);
    this.name = 'FlagError';
    this.flag = flag;
    this.isUnknown = isUnknown;
    this.suggestion = suggestion;
  }
}

type Style = 'posix' | 'go' | 'partial';

/**
 * Accepts `--flag value`, `--flag=value`, `-f value`, `-fvalue` and `-f=value` in any position;
 * `--` ends the flags.
 * @param style `go`: one dash is equivalent to two, and `-fvalue` is not accepted. `partial`:
 * another program also parses this command line, so unknown flags, `--` and everything after it are
 * returned as positional arguments
 * @throws FlagError
 */
export function parseCommandLine(
  argv: readonly string[],
  forms: readonly FlagSyntax[],
  style: Style = 'posix',
): ParsedCommandLine {
  const values = new Map<string, string>();
  const words: string[] = [];
  for (let i = 0; i < argv.length; i++) {
    const argument = argv[i]!;
    if (argument === '--') {
      if (style === 'partial')
        return { values, words: [...words, ...argv.slice(i)], afterDashes: undefined };
      const behind = argv.slice(i + 1);
      return { values, words: [...words, ...behind], afterDashes: behind };
    }
    // Go does not treat `---name` or `--=x` as a flag.
    if (style === 'go' ? !/^--?[^-=]/.test(argument) : !/^-./.test(argument)) {
      words.push(argument);
      continue;
    }
    const found = flagOf(argument, forms, style);
    if (found === undefined) {
      words.push(argument);
      continue;
    }
    const { form, flag, value } = found;
    const text = value ?? (form.kind === 'bool' ? 'true' : argv[++i]);
    if (text === undefined) throw new FlagError(flag, false);
    const separator = form.isRepeatable === true ? REPEAT_SEPARATOR : ',';
    const adds = form.isList === true || form.isRepeatable === true;
    const earlier = adds ? values.get(form.name) : undefined;
    values.set(form.name, earlier === undefined ? text : `${earlier}${separator}${text}`);
  }
  return { values, words, afterDashes: undefined };
}

function flagOf(
  argument: string,
  forms: readonly FlagSyntax[],
  style: Style,
): { form: FlagSyntax; flag: string; value: string | undefined } | undefined {
  const at = argument.indexOf('=');
  const flag = at < 0 ? argument : argument.slice(0, at);
  const value = at < 0 ? undefined : argument.slice(at + 1);
  const isLetter = !flag.startsWith('--');
  const name = flag.replace(/^--?/, '');
  const form = forms.find((one) => {
    if (isLetter && (name === one.short || name === one.alias)) return true;
    return name === one.name && (!isLetter || style === 'go');
  });
  if (form !== undefined) return { form, flag, value };
  const [letter = ''] = name;
  const glued = forms.find(
    (one) => one.kind !== 'bool' && (one.short === letter || one.alias === letter),
  );
  if (glued !== undefined && isLetter && style !== 'go')
    return { form: glued, flag, value: argument.slice(2) };
  if (style === 'partial') return undefined;
  const meant = nearest(
    name,
    forms.map((one) => one.name),
  );
  throw new FlagError(flag, true, meant);
}
