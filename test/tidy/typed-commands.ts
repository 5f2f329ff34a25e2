// Extracts the commands from a documentation page.

export interface Typed {
  readonly line: number;
  /** Unquoted. Command substitutions and omissions appear as `…`. */
  readonly words: readonly string[];
}

const FENCE = /^(?<indent> *)```(?<language>\w*)\n(?<text>[^]*?)^\k<indent>```$/gm;
/** The text after a prompt, including continuation lines. */
const PROMPTED = /^ *\$ (?<command>(.*\\\n)*.*)$/gm;
const INLINE = /`(?<command>[^`\n]+)`/g;
/** Inline code counts as a command if it starts with one of these. */
const PROGRAMS = /^(npx|npm|binnacle|kubectl|etcdctl|etcdutl|helm|pulumi|source|eval) /;

export function typedCommands(page: string): Typed[] {
  return shellTextsOf(page).flatMap(({ line, text }) =>
    commandsIn(text).map((words) => ({ line, words })),
  );
}

/** Finds commands in shell blocks, transcripts and prose, as a reader would copy them. */
export function shellTextsOf(page: string): { line: number; text: string }[] {
  const found: { line: number; text: string }[] = [];
  const add = (text: string, index: number): void => {
    found.push({ line: page.slice(0, index).split('\n').length, text });
  };
  for (const { groups, index } of page.matchAll(FENCE)) {
    const { language, text } = groups as { language: string; text: string };
    if (['sh', 'bash', 'zsh', 'shell'].includes(language)) add(text, index);
    else if (['', 'console'].includes(language))
      for (const match of text.matchAll(PROMPTED)) add(match.groups!['command']!, index);
  }
  const sentences = page.replaceAll(FENCE, (block) => block.replaceAll(/[^\n]/g, ' '));
  for (const { groups, index } of sentences.matchAll(INLINE)) {
    const command = groups!['command']!.replaceAll('\\|', '|');
    if (PROGRAMS.test(command)) add(command, index);
  }
  return found;
}

/** The simple commands of a shell text, those inside `$(…)` and `<(…)` among them. */
export function commandsIn(text: string): string[][] {
  const found: string[][] = [];
  readList(text, 0, found);
  return found;
}

/**
 * Reads to the end, or to the parenthesis that closes a substitution.
 * @returns where it ended
 */
function readList(text: string, from: number, found: string[][]): number {
  const command = new CommandReader(found);
  let quote = '';
  for (let at = from; at < text.length; at++) {
    const one = text[at]!;
    if (quote === "'" && one !== "'") command.add(one);
    else if (/^[$<]\($/.test(text.slice(at, at + 2))) {
      at = readList(text, at + 2, found);
      command.add('…');
    } else if (one === '\\') {
      at++;
      if (text[at] !== '\n') command.add(text[at] ?? '');
    } else if (one === quote) quote = '';
    else if (quote !== '') command.add(one);
    else if (one === '"' || one === "'") {
      quote = one;
      command.add('');
    } else if (one === '#' && !command.isInWord) at = endOfLine(text, at) - 1;
    else if (one === ')' && from > 0) {
      command.end();
      return at;
    } else command.addUnquoted(one);
  }
  command.end();
  return text.length;
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end === -1 ? text.length : end;
}

/** Collects words and emits each completed command. */
class CommandReader {
  private readonly found: string[][];
  private words: string[] = [];
  private word: string | undefined;
  /** The next word is a file that the shell opens. */
  private isRedirected = false;

  constructor(found: string[][]) {
    this.found = found;
  }

  get isInWord(): boolean {
    return this.word !== undefined;
  }

  add(text: string): void {
    this.word = `${this.word ?? ''}${text}`;
  }

  addUnquoted(one: string): void {
    if (/\s/.test(one) && one !== '\n') this.endWord();
    else if (/[<>]/.test(one)) {
      if (/^\d$/.test(this.word ?? '')) this.word = undefined;
      this.endWord();
      this.isRedirected = true;
    } else if (one === '&' && this.isRedirected) return;
    else if (/[|;&()\n]/.test(one)) this.end();
    else this.add(one);
  }

  end(): void {
    this.endWord();
    if (this.words.length > 0) this.found.push(this.words);
    this.words = [];
    this.isRedirected = false;
  }

  private endWord(): void {
    if (this.word === undefined) return;
    if (!this.isRedirected) this.words.push(this.word);
    this.word = undefined;
    this.isRedirected = false;
  }
}
