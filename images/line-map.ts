// Maps bundle lines to source lines: the subset of a source map that profiles need.
import { SourceMap, type SourceMapPayload } from 'node:module';

/**
 * For each bundle file, the ranges that come from our own sources. The server's profiler reads this
 * format.
 */
export type LineMap = Record<string, Part[]>;
type Part = [first: number, last: number, source: string, runs: string];

/** @param map esbuild's source map for `text`, with sources relative to a project directory */
export function linePartsOf(text: string, map: SourceMapPayload): Part[] {
  const sourceMap = new SourceMap(map);
  const parts: Part[] = [];
  let distance = 0;
  for (const [i, line] of text.split('\n').entries()) {
    const entry = sourceMap.findEntry(i, Math.max(0, line.search(/\S/)));
    // Lines that the bundler added have no source and must not split a range.
    if (!('originalSource' in entry) || !entry.originalSource) continue;
    const source = entry.originalSource.replace(/^(?:\.\.\/)+/, '');
    const bundleLine = i + 1;
    const original = entry.originalLine + 1;
    const part = parts.at(-1);
    if (part?.[2] !== source) {
      parts.push([bundleLine, bundleLine, source, `0:${original}`]);
    } else {
      part[1] = bundleLine;
      if (original - bundleLine !== distance) part[3] += ` ${bundleLine - part[0]}:${original}`;
    }
    distance = original - bundleLine;
  }
  return parts.filter(([, , source]) => !source.includes('node_modules/'));
}
