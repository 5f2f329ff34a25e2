// Collects flag values from the command line, the environment or the configuration file.
import { FlagError, parseCommandLine } from '../../foundation/base/index.ts';
import { flagsFromFile, type FileListeners } from './config-file.ts';
import { FLAG_SPECS, environmentName } from './flag-specs.ts';
import { ConfigError, type FlagValues } from './flag-values.ts';
import { FORMER_FLAGS, withSuccessors, type OnFormerFlag } from './former-flags.ts';
import { OWN_FLAGS } from './own-flags.ts';

const FORMS = [
  ...FLAG_SPECS.map((spec) => ({
    ...spec,
    ...(spec.name === 'help' && { short: 'h' }),
    // As in etcd, repeating this flag adds to it.
    isList: spec.name === 'feature-gates',
  })),
  ...FORMER_FLAGS,
];

/** These replace the start of a member, which an inherited variable must not do. */
const REQUESTS = ['version', 'check-config'];

export interface FlagSource extends FileListeners {
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Called for each flag or variable that the configuration file replaces. */
  readonly onIgnoredFlag?: (spelling: string) => void;
  readonly onFormerFlag?: OnFormerFlag;
}

/**
 * The command line overrides the environment. For etcd's flags, a configuration file replaces both.
 */
export function collectFlags(source: FlagSource): FlagValues {
  return withSuccessors(givenFlags(source), source.onFormerFlag);
}

function givenFlags(source: FlagSource): FlagValues {
  const fromArgv = flagsFromArgv(source.argv);
  const values = new Map<string, string>();
  for (const { name } of FORMS) {
    const value = source.environment[environmentName(name)];
    if (value !== undefined && value !== '' && !REQUESTS.includes(name)) values.set(name, value);
  }
  for (const [name, value] of fromArgv) values.set(name, value);
  const configFile = values.get('config-file') ?? '';
  if (configFile === '') {
    if (fromArgv.has('config-file')) source.onEmptyFile?.('');
    return values;
  }
  const fromFile = flagsFromFile(configFile, source);
  for (const [name, value] of values) {
    const isRequest = ['version', 'help'].includes(name) && fromArgv.has(name);
    if (OWN_FLAGS.has(name) || isRequest) fromFile.set(name, value);
    else if (name !== 'config-file')
      source.onIgnoredFlag?.(fromArgv.has(name) ? `--${name}` : environmentName(name));
  }
  return fromFile;
}

/** cli/root-password.ts reads these. */
const NOT_FLAGS = ['ETCD_ROOT_PASSWORD', 'ETCD_ROOT_PASSWORD_FILE'];

/**
 * Lists ETCD_* variables that match no flag. A misspelled one would otherwise be ignored silently.
 */
export function unknownVariables(environment: FlagSource['environment']): string[] {
  const known = new Set([...FORMS.map(({ name }) => environmentName(name)), ...NOT_FLAGS]);
  return Object.keys(environment).filter((name) => name.startsWith('ETCD_') && !known.has(name));
}

function flagsFromArgv(argv: readonly string[]): FlagValues {
  // etcd ignores -v, but nobody types it alone to start a server.
  if (argv.join() === '-v') return new Map([['version', 'true']]);
  try {
    const { values, words } = parseCommandLine(argv, FORMS, 'go');
    const [stray] = words;
    if (stray === undefined) return values;
    throw new ConfigError(`${JSON.stringify(stray)} is not a valid flag`);
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    const flag = error.flag.replace(/^--?/, '-');
    if (!error.isUnknown) throw new ConfigError(`flag needs an argument: ${flag}`, flag.slice(1));
    const hint =
      error.suggestion === undefined
        ? '; --help lists the flags'
        : `; did you mean --${error.suggestion}?`;
    throw new ConfigError(`flag provided but not defined: ${flag}${hint}`, flag.slice(1));
  }
}
