// Terminal output and prompts.
import { printableLines } from '../../foundation/base/index.ts';
import { promptLine } from '../terminal/password.ts';
import { Problem } from '../terminal/problem.ts';

export interface Screen {
  readonly color: boolean;
  line(text?: string): void;
  /** Returns undefined if stdin is not a terminal. */
  ask(question: string): Promise<string | undefined>;
}

/**
 * Output can quote Events, logs and names from the cluster, so all escape sequences except the
 * plugin's colors are escaped.
 */
const printableWithColors = (text: string): string =>
  printableLines(text).replaceAll(/\\u001b(?=\[(?:[012]|22|3\d)m)/g, '\x1b');

export const terminal: Screen = {
  color: process.stdout.isTTY && (process.env['NO_COLOR'] ?? '') === '',
  line: (text = '') => process.stdout.write(`${printableWithColors(text)}\n`),
  ask: promptLine,
};

/** @throws Problem if there is no terminal and --yes was not given */
export async function confirmed(
  screen: Screen,
  isConfirmed: boolean,
  word?: string,
): Promise<boolean> {
  if (isConfirmed) return true;
  const question = word === undefined ? 'Continue? [y/N] ' : `Type ${word} to continue: `;
  const answer = await screen.ask(question);
  if (answer === undefined)
    throw new Problem('Cannot prompt for confirmation without a terminal; add --yes to continue.');
  const isAccepted = word === undefined ? /^y(es)?$/i.test(answer) : answer === word;
  if (!isAccepted) screen.line('Nothing was changed.');
  return isAccepted;
}
