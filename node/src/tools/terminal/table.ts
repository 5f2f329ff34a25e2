// Renders tables as etcd's tools do.
import { printable } from '../../foundation/base/index.ts';

/** Centered upper-case headers and right-aligned cells, like `-w table` in etcdctl and etcdutl. */
export function drawTable(
  headers: readonly string[],
  content: readonly (readonly string[])[],
): string {
  const rows = content.map((cells) => cells.map((cell) => printable(cell)));
  const titles = headers.map((header) => header.toUpperCase());
  const widths = titles.map((title, i) =>
    rows.reduce((width, row) => Math.max(width, row[i]?.length ?? 0), title.length),
  );
  const line = (left: string, middle: string, right: string) =>
    `${left}${widths.map((width) => '─'.repeat(width + 2)).join(middle)}${right}`;
  const row = (cells: readonly string[], place: (cell: string, width: number) => string) =>
    `│${cells.map((cell, i) => ` ${place(cell, widths[i] ?? 0)} `).join('│')}│`;
  return [
    line('┌', '┬', '┐'),
    row(titles, centred),
    line('├', '┼', '┤'),
    ...rows.map((cells) => row(cells, (cell, width) => cell.padStart(width))),
    line('└', '┴', '┘'),
    '',
  ].join('\n');
}

function centred(text: string, width: number): string {
  const left = Math.floor((width - text.length) / 2);
  return `${' '.repeat(left)}${text}`.padEnd(width);
}

/** A row in etcd's simple format: `a, b, c`. */
export function simpleRow(cells: readonly string[]): string {
  return `${printable(cells.join(', '))}\n`;
}

/** Pads each column to its widest cell. The columns at the indexes in `right` are right-aligned. */
export function alignedLines(rows: (readonly string[])[], gap: string, right: number[] = []) {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  const pad = (cell: string, i: number): string =>
    right.includes(i) ? cell.padStart(widths[i]!) : cell.padEnd(widths[i]!);
  return rows.map((row) => row.map(pad).join(gap).trimEnd());
}
