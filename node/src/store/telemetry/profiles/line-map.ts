// Maps lines in the image's bundled files back to the sources, using the table written by
// images/line-map.ts. Loading it costs 1.2 MB, so logs do not use it.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export interface SourceLine {
  readonly file: string;
  /** 1-based. */
  readonly line: number;
}

/**
 * The sections of each bundled file. In `runs`, `a:b` means that lines from offset `a` in the
 * section map to source lines from `b`.
 */
export type LineMap = Readonly<Record<string, readonly Part[]>>;
type Part = readonly [first: number, last: number, source: string, runs: string];

let lineMap: LineMap | undefined;

/** @param script V8's name for the script: a URL, a path, or a name such as `node:fs` */
export function sourceLineOf(
  script: string,
  line: number,
  known = (lineMap ??= load()),
): SourceLine {
  const parts = known[script.slice(script.lastIndexOf('/') + 1)];
  const part = parts?.find(([first, last]) => first <= line && line <= last);
  if (part === undefined)
    return { file: script.startsWith('file:') ? fileURLToPath(script) : script, line };
  const [first, , file, runs] = part;
  let original = 0;
  for (const run of runs.split(' ')) {
    const [from = 0, to = 0] = run.split(':').map(Number);
    if (first + from > line) break;
    original = to + line - first - from;
  }
  return { file, line: original };
}

function load(): LineMap {
  if (import.meta.url.endsWith('.ts')) return {};
  const file = new URL('./binnacle-places.json', import.meta.url);
  return JSON.parse(readFileSync(file, 'utf8')) as LineMap; // written by images/bundle.ts
}
