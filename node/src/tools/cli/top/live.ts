// The live table, drawn on the terminal's alternate screen.
import { setTimeout as sleep } from 'node:timers/promises';
import { styleText } from 'node:util';
import { messageOf, printable } from '../../../foundation/base/index.ts';
import type { MemberReport, Members } from './members.ts';
import type { View } from './view.ts';

const OPEN = '\x1b[?1049h\x1b[?25l';
const CLOSE = '\x1b[?25h\x1b[?1049l';
/** Synchronized output: terminals that support it draw each frame atomically. */
const BEGIN_FRAME = '\x1b[?2026h\x1b[H';
const END_FRAME = '\x1b[J\x1b[?2026l';
const ERASE_LINE_END = '\x1b[K';
const DOWN = '\x1b[B';
const UP = '\x1b[A';
const END_KEYS = ['q', '\x03', '\x1b'];

/** Runs until the user quits. */
export async function runLive(
  view: View,
  members: Members,
  first: readonly MemberReport[],
  intervalMs: number,
): Promise<void> {
  const screen = new LiveScreen(view);
  const { signal } = screen.quit;
  view.take(first, []);
  screen.open();
  try {
    for (let former = first; !signal.aborted;) {
      await sleep(intervalMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      try {
        const reports = await members.reports();
        view.take(reports, former);
        screen.problem = undefined;
        former = reports;
      } catch (error) {
        screen.problem = messageOf(error);
      }
      screen.draw();
    }
  } finally {
    screen.close();
  }
}

class LiveScreen {
  readonly quit = new AbortController();
  /** Why the displayed data is stale. */
  problem: string | undefined;
  private readonly view: View;
  private showsClients = false;
  private from = 0;
  private readonly onKey = (key: string): void => this.press(key);
  private readonly onResize = (): void => this.draw();

  constructor(view: View) {
    this.view = view;
  }

  open(): void {
    const { stdin, stdout } = process;
    stdout.write(OPEN);
    if (stdin.isTTY) stdin.setRawMode(true);
    stdin.setEncoding('utf8').on('data', this.onKey).resume();
    stdout.on('resize', this.onResize);
    this.draw();
  }

  close(): void {
    const { stdin, stdout } = process;
    stdout.off('resize', this.onResize);
    stdin.off('data', this.onKey).pause();
    if (stdin.isTTY) stdin.setRawMode(false);
    stdout.write(CLOSE);
  }

  draw(): void {
    const { columns, rows } = process.stdout;
    const table = this.showsClients ? this.view.clients : this.view.prefixes;
    const notes = [...this.view.notes, ...(this.problem === undefined ? [] : [this.problem])];
    const room = Math.max(1, rows - 3 - notes.length);
    this.from = Math.max(0, Math.min(this.from, table.rows.length - room));
    const [titles = '', ...lines] = table.lines(this.from, room, columns);
    const keys = table.sheet.columns.map(({ key, name }) => `${key} ${name}`).join('  ');
    const other = this.showsClients ? 'prefixes' : 'clients';
    const all = [
      styleText('bold', titles),
      ...lines,
      ...notes.map((note) => styleText('yellow', `! ${printable(note)}`.slice(0, columns))),
      styleText('dim', `Tab ${other}  q quit  sort by: ${keys}`.slice(0, columns)),
    ];
    const text = all.map((line) => line + ERASE_LINE_END).join('\r\n');
    process.stdout.write(BEGIN_FRAME + text + END_FRAME);
  }

  private press(key: string): void {
    const table = this.showsClients ? this.view.clients : this.view.prefixes;
    if (END_KEYS.includes(key)) return this.quit.abort();
    if (key === '\t') {
      this.showsClients = !this.showsClients;
      this.from = 0;
    } else if (table.sortBy(key)) this.from = 0;
    else if (key === DOWN) this.from++;
    else if (key === UP) this.from--;
    this.draw();
  }
}
