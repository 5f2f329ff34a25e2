// Builds the completion tables from the command tables that also generate the help.
import { FLAG_SPECS } from '../../../store/server-flags/flag-specs.ts';
import type { Program } from '../../terminal/commands.ts';
import type { FlagSpec } from '../../terminal/flags.ts';
import { ENTRIES } from '../programs.ts';

export interface Item {
  readonly text: string;
  readonly about: string;
}

/** Keys are command paths after `binnacle`, such as `ctl member`. The top level is ''. */
export interface Tables {
  /** Subcommands and fixed arguments. */
  readonly words: ReadonlyMap<string, readonly Item[]>;
  /** A command's flags. Global flags are listed under the first word. */
  readonly flags: ReadonlyMap<string, readonly Item[]>;
  /** Keyed by first word and flag, such as `ctl --write-out`. */
  readonly values: ReadonlyMap<string, readonly string[]>;
}

/**
 * @param about the program that implements the entries without `load`: help, version and completion
 */
export async function completionTables(about: Program): Promise<Tables> {
  const words = new Map<string, Item[]>([['', []]]);
  const flags = new Map<string, Item[]>([['', FLAG_SPECS.filter(isListed).flatMap(itemsOf)]]);
  const values = new Map<string, readonly string[]>();
  const addWord = (place: string, text: string, summary: string): void => {
    const items = words.getOrInsert(place, []);
    if (!items.some((item) => item.text === text)) items.push({ text, about: firstLine(summary) });
  };
  const addFlags = (place: string, specs: readonly FlagSpec[]): void => {
    flags.getOrInsert(place, []).push(...specs.filter(isListed).flatMap(itemsOf));
    const [first = ''] = place.split(' ');
    for (const spec of specs)
      for (const { text } of itemsOf(spec))
        if (spec.choices !== undefined) values.set(`${first} ${text}`, spec.choices);
  };
  for (const { name, summary, load } of ENTRIES) {
    addWord('', name, summary);
    const program = (await load?.()) ?? about;
    const isOne = program.name !== `binnacle ${name}`;
    addFlags(name, program.flags);
    for (const command of program.commands) {
      if (isOne && command.name !== name) continue;
      const parts = isOne ? [name] : [name, ...command.name.split(' ')];
      addFlags(parts.join(' '), command.flags ?? []);
      if (/^\w+(\|\w+)+$/.test(command.parameters ?? ''))
        for (const word of command.parameters!.split('|')) addWord(parts.join(' '), word, '');
      for (let i = 1; i < parts.length; i++)
        addWord(
          parts.slice(0, i).join(' '),
          parts[i] ?? '',
          i === parts.length - 1 ? command.summary : '',
        );
    }
  }
  return { words, flags, values };
}

const isListed = (spec: { readonly isHidden?: boolean; readonly inert?: boolean }): boolean =>
  spec.isHidden !== true && spec.inert !== true;

/** All spellings of a flag, such as `--write-out`, `-w` and `-o`. */
function itemsOf(spec: Pick<FlagSpec, 'name' | 'short' | 'alias' | 'usage'>): Item[] {
  const letters = [spec.short, spec.alias].flatMap((letter) => letter ?? []);
  const names = [`--${spec.name}`, ...letters.map((letter) => `-${letter}`)];
  return names.map((text) => ({ text, about: firstLine(spec.usage) }));
}

const firstLine = (text: string): string => text.split('\n')[0] ?? '';
