// Colors and emphasis on a terminal.
import { styleText } from 'node:util';

export type Paint = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';

export const paint = (text: string, style: Paint, color: boolean): string =>
  color ? styleText(style, text, { validateStream: false }) : text;
