// The description of a program and its commands, from which parsing, help and completion work.
import { Flags, type FlagSpec } from './flags.ts';

/**
 * A command line. Its caption is not a shell comment, because an interactive zsh would run that.
 */
export type Example = string | { readonly caption: string; readonly line: string };

export interface Command {
  /** For example `snapshot status`. */
  readonly name: string;
  /**
   * For example `<key> [range_end]`; `…` allows any number. Extra arguments are rejected before
   * `run`.
   */
  readonly parameters?: string;
  /** One line in the imperative, without a final period. */
  readonly summary: string;
  /** Further paragraphs for the command's own help. */
  readonly description?: string;
  readonly examples?: readonly Example[];
  readonly flags?: readonly FlagSpec[];
  /** The program's arguments can be binary, and it reads them with `bytesFromEscaped`. */
  readonly takesBytes?: boolean;
  /** The command keeps running when its output is closed. */
  readonly survivesClosedOutput?: boolean;
  /** The command parses its own arguments: it receives everything after its name, and no flags. */
  readonly isPassThrough?: boolean;
  /** The program that a pass-through command runs, so that help can list its commands. */
  readonly delegate?: () => Promise<Program>;
  /**
   * @param afterDashes the arguments after `--`; undefined if there is no `--`
   * @throws UsageError for invalid arguments
   */
  run(args: readonly string[], flags: Flags, afterDashes?: readonly string[]): Promise<void>;
}

export interface Program {
  /** For example `binnacle util`. */
  readonly name: string;
  readonly summary: string;
  /** Global flags, which every command accepts. */
  readonly flags: readonly FlagSpec[];
  /** Prefix of the environment variables that set global flags, such as `ETCDCTL_`. */
  readonly environmentPrefix?: string;
  /**
   * Variables that are accepted although they match no flag. If this is set, any other unknown
   * variable with the prefix causes a warning.
   */
  readonly formerVariables?: readonly string[];
  /** Overrides the defaults of flags that are not set. */
  readonly defaults?: (flags: Flags) => Promise<Readonly<Record<string, string>>>;
  readonly commands: readonly Command[];
  /** Exit code for usage errors. Defaults to 128, as in etcd's tools. */
  readonly usageExitCode?: number;
}

/** The flags and settings that a program applies to all of its commands. */
export type Globals = Omit<Program, 'name' | 'summary' | 'commands'>;

/** The program of a `binnacle` command that has no subcommands. */
export function soleCommand({ globals, ...command }: Command & { globals?: Globals }): Program {
  return { name: 'binnacle', summary: command.summary, flags: [], ...globals, commands: [command] };
}
