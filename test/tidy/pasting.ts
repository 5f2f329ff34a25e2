// Finds what makes a command behave differently in bash and an interactive zsh, or on macOS.
import { commandsIn } from './typed-commands.ts';

type Rule = readonly [pattern: RegExp, problem: string];

/** They are matched against the text outside quotes. */
const SYNTAX: readonly Rule[] = [
  [/(^|[\s;])#/, 'an interactive zsh has no comments'],
  [/\S\[|\[[^\s[]|[^$]\?/, 'zsh rejects an unquoted pattern that matches no file'],
  [/[^\s$]\{[^\s,}]*\}|=\{\S|\s\{\S*\}/, 'unquoted braces may be expanded'],
  [/\s=\w/, 'zsh expands =word to the path of a program'],
  [/<[\w-]+>/, 'a placeholder in angle brackets is a redirection'],
  [/(^|[\s;])(status|path)=/m, 'this variable is special in zsh'],
  [/(^|\s)(source|\.) <\(/, 'the bash 3.2 of macOS cannot source <(…)'],
  [/\bkubectl( --?[\w-]+[= ]\S+)+ binnacle\b/, 'kubectl rejects flags before the name of a plugin'],
];

/** They are matched against the text outside single quotes. */
const EXPANSIONS: readonly Rule[] = [
  [/![^\s="]/, 'an interactive shell expands ! from its history'],
  [/\$\w+(:[a-zA-Z]|\[)/, 'zsh reads a modifier or subscript after the variable'],
];

/** A Linux node has bash, and the files that its patterns match. */
const OUTSIDE_NODES: readonly Rule[] = [
  [/\*/, 'zsh rejects an unquoted pattern that matches no file'],
  [
    /(?<!(^|\s)\w+=)\$\{?[A-Za-z_]/,
    'bash splits an unquoted variable into words, and zsh does not',
  ],
];

/** By program: the arguments that only the GNU version accepts. */
const GNU_OPTIONS: Readonly<Record<string, RegExp>> = {
  base64: /^-w/,
  cp: /^-(-\w|\w*[tTu])/,
  date: /^-(-\w|d)/,
  du: /^-(-\w|b)/,
  find: /^-(printf|regextype)$/,
  grep: /^-\w*P/,
  head: /^-(-\w|n-)/,
  install: /^-(-\w|\w*[Dt])/,
  ln: /^-(-\w|\w*[rT])/,
  mkdir: /^--\w/,
  mktemp: /^--suffix/,
  mv: /^-(-\w|\w*[tT])/,
  ping: /^-M$/,
  rm: /^--\w/,
  sed: /^-(-\w|\w*[iz])/,
  stat: /^-(-\w|c)/,
  tar: /^--(sort|transform|wildcards)/,
  xargs: /^-(-\w|d)/,
};
const NOT_ON_MACOS = /^(sha\d+sum|md5sum|timeout|nproc|tac|shuf|watch|wget|ss|ip|mapfile)$/;

/** Replaces each quoted string with `_`, and removes here-documents. */
function withoutQuoted(text: string, keepsDoubleQuoted: boolean): string {
  return text
    .replaceAll(/<<-?'?(\w+)'?\n[^]*?^ *\1$/gm, '')
    .replaceAll(/\\[^]|'[^']*'|"(?:\$\((?:'[^']*'|[^')])*\)|\\[^]|[^"\\])*"/g, (quoted) =>
      keepsDoubleQuoted && quoted.startsWith('"') ? quoted : '_',
    );
}

function toolProblems(words: readonly string[]): string[] {
  const [program = '', ...args] = words.slice(
    words.findIndex((word) => !/^(sudo|do|then|if|until|while|\w+=.*)$/.test(word)),
  );
  if (NOT_ON_MACOS.test(program)) return [`macOS has no ${program}`];
  return args
    .filter((arg) => GNU_OPTIONS[program]?.test(arg))
    .map((arg) => `${program} ${arg} differs on macOS`);
}

/** @param isForLinuxNode the commands may use Linux's tools */
export function pastingProblems(text: string, isForLinuxNode = false): string[] {
  const broken = (rules: readonly Rule[], within: string): string[] =>
    rules.filter(([pattern]) => pattern.test(within)).map(([, problem]) => problem);
  const unquoted = withoutQuoted(text, false);
  const problems = [...broken(SYNTAX, unquoted), ...broken(EXPANSIONS, withoutQuoted(text, true))];
  if (isForLinuxNode) return problems;
  return [
    ...problems,
    ...broken(OUTSIDE_NODES, unquoted),
    ...commandsIn(text).flatMap(toolProblems),
  ];
}
