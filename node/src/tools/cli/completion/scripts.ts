// Generates self-contained completion scripts, because starting this program on every key press
// would be too slow.
import type { Item, Tables } from './tables.ts';

export const SHELLS = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof SHELLS)[number];

/** @param name `binnacle`, `etcdctl` or `etcdutl` */
export function completionScript(shell: Shell, tables: Tables, name = 'binnacle'): string {
  const code = { bash: `${COMMON}\n${BASH}`, zsh: `${COMMON}\n${ZSH}`, fish: FISH }[shell];
  const root = { etcdctl: 'ctl', etcdutl: 'util' }[name] ?? '';
  // The tables are the same for every name, so only the functions that use them are renamed.
  const use = code.replaceAll('ROOT', root).replaceAll(/binnacle(?!_words|_flags|_values)/g, name);
  return withTables(tables, shell === 'fish' ? fishTable : posixTable, use);
}

/** A command path and its completions. */
type Row = readonly [place: string, lines: readonly string[]];

/** Emits one lookup function per table, followed by the code that uses them. */
function withTables(
  { words, flags, values }: Tables,
  table: (name: string, rows: Row[]) => string,
  use: string,
): string {
  const lineOf = ({ text, about }: Item): string => `${text}\t${about}`;
  const rowsOf = (items: ReadonlyMap<string, readonly Item[]>): Row[] =>
    [...items].map(([place, all]) => [place, all.map(lineOf)]);
  const all = { words: rowsOf(words), flags: rowsOf(flags), values: [...values] };
  const tables = Object.entries(all).map(([name, rows]) =>
    table(
      `__binnacle_${name}`,
      rows.filter(([, lines]) => lines.length > 0),
    ),
  );
  return [...tables, use].join('\n');
}

/** For bash and zsh. */
function posixTable(name: string, rows: readonly Row[]): string {
  const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
  const cases = rows.map(
    ([place, lines]) => `  ${quoted(place)}) printf '%s\\n' ${lines.map(quoted).join(' ')} ;;`,
  );
  return [`${name}() {`, '  case "$1" in', ...cases, '  esac', '}'].join('\n');
}

function fishTable(name: string, rows: readonly Row[]): string {
  const quoted = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  const cases = rows.map(
    ([place, lines]) =>
      `        case ${quoted(place)}\n            printf '%s\\n' ${lines.map(quoted).join(' ')}`,
  );
  return [`function ${name}`, '    switch "$argv[1]"', ...cases, '    end', 'end'].join('\n');
}

/**
 * $1 is the word being completed and $2 the previous word. The rest are all preceding words,
 * without the program name.
 */
const COMMON = `# Prints the completion candidates.
__binnacle_candidates() {
  local current="$1" previous="$2" place='ROOT' first='ROOT' word values tab newline
  shift 2
  tab="$(printf '\\t')" newline='
'
  if [ "$1" = help ]; then shift; fi # help takes the same words as the command itself
  for word in "$@"; do
    case "$newline$(__binnacle_words "$place")" in
    *"$newline$word$tab"*) place="\${place:+$place }$word"; first="\${first:-$word}" ;;
    esac
  done
  values="$(__binnacle_values "$first $previous")"
  if [ -n "$values" ]; then
    printf '%s\\n' "$values"
    return
  fi
  case "$current" in
  -*)
    __binnacle_flags "$place"
    if [ "$place" != "$first" ]; then __binnacle_flags "$first"; fi
    ;;
  *) __binnacle_words "$place" ;;
  esac
}
`;

const BASH = `# Without candidates, bash falls back to file names.
_binnacle() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD - 1]}" text
  COMPREPLY=()
  while IFS=$'\\t' read -r text _; do
    if [[ -n "$text" && "$text" == "$current"* ]]; then COMPREPLY+=("$text"); fi
  done < <(__binnacle_candidates "$current" "$previous" "\${COMP_WORDS[@]:1:COMP_CWORD-1}")
}
complete -o default -F _binnacle binnacle
`;

const ZSH = `_binnacle() {
  local text about
  local -a found
  while IFS=$'\\t' read -r text about; do
    if [[ -n "$text" ]]; then found+=("\${text//:/\\\\:}\${about:+:$about}"); fi
  done < <(__binnacle_candidates "$words[CURRENT]" "$words[CURRENT-1]" "\${(@)words[2,CURRENT-1]}")
  if (( $#found )); then _describe binnacle found; else _files; fi
}
if ! (( $+functions[compdef] )); then autoload -Uz compinit && compinit; fi
compdef _binnacle binnacle
`;

const FISH = `function __binnacle_candidates
    set -l typed (commandline -opc)
    set -l current (commandline -ct)
    set -l place ROOT
    if test "$typed[2]" = help
        set -e typed[2]
    end
    for word in $typed[2..-1]
        if contains -- $word (__binnacle_words "$place" | string replace -r '\\t.*' '')
            set -a place $word
        end
    end
    set -l values (__binnacle_values "$place[1] $typed[-1]")
    if set -q values[1]
        printf '%s\\n' $values
    else if string match -q -- '-*' "$current"
        __binnacle_flags "$place"
        if test (count $place) -gt 1
            __binnacle_flags "$place[1]"
        end
    else
        set -l words (__binnacle_words "$place")
        if set -q words[1]
            printf '%s\\n' $words
        else
            __fish_complete_path "$current"
        end
    end
end
complete -c binnacle -f -a '(__binnacle_candidates)'
`;
