// Lays out a treemap with near-square rectangles (Bruls, Huizing, van Wijk: Squarified Treemaps).
export interface Rectangle {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

/**
 * @param sizes positive, largest first
 * @returns one rectangle per size, together filling `bounds`
 */
export function squarified(sizes: readonly number[], bounds: Rectangle): Rectangle[] {
  const found: Rectangle[] = [];
  let { left, top, width, height } = bounds;
  let rest = sizes.reduce((sum, size) => sum + size, 0);
  for (let i = 0; i < sizes.length;) {
    const scale = (width * height) / rest;
    const side = Math.min(width, height);
    const row = rowFrom(sizes, i, scale, side);
    const sum = row.reduce((total, size) => total + size, 0);
    const depth = side === 0 ? 0 : (sum * scale) / side;
    const isUpright = height <= width;
    let at = isUpright ? top : left;
    for (const size of row) {
      const length = (size / sum) * side;
      found.push(
        isUpright
          ? { left, top: at, width: depth, height: length }
          : { left: at, top, width: length, height: depth },
      );
      at += length;
    }
    if (isUpright) {
      left = left + depth;
      width = width - depth;
    } else {
      top = top + depth;
      height = height - depth;
    }
    rest -= sum;
    i += row.length;
  }
  return found;
}

/** Adds sizes to the row as long as that improves its worst aspect ratio. */
function rowFrom(sizes: readonly number[], from: number, scale: number, side: number): number[] {
  const row: number[] = [];
  let worst = Infinity;
  for (const size of sizes.slice(from)) {
    const next = worstOf([...row, size], scale, side);
    if (row.length > 0 && next > worst) break;
    row.push(size);
    worst = next;
  }
  return row;
}

/** The worst aspect ratio in a row. */
function worstOf(row: readonly number[], scale: number, side: number): number {
  const sum = row.reduce((total, size) => total + size, 0) * scale;
  const ratio = (size: number): number => {
    const area = size * scale;
    return Math.max((side * side * area) / (sum * sum), (sum * sum) / (side * side * area));
  };
  return Math.max(ratio(row[0]!), ratio(row.at(-1)!)); // the row is non-empty and sorted
}

/** The common prefix up to a slash, which labels omit to save space. */
export function commonPrefix(names: readonly string[]): string {
  const parentOf = (name: string): string => name.slice(0, name.slice(0, -1).lastIndexOf('/') + 1);
  let shared = parentOf(names[0] ?? '');
  while (!names.every((name) => name.startsWith(shared))) shared = parentOf(shared);
  return shared;
}
