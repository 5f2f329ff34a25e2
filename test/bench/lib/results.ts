/** Reads and writes test/bench/results, and the figures in README.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';
import { page } from '../report/page.ts';
import { withFigures } from '../report/readme.ts';
import { writeAtomically } from '../../../node/src/foundation/platform/atomic-file.ts';
import type { Provenance } from './provenance.ts';
import type { Row } from './table.ts';

const directory = join(import.meta.dirname, '../results');
const latestFile = join(directory, 'latest.json');
export const pageFile = join(directory, 'latest.md');
export const readmeFile = join(repositoryDirectory, 'README.md');

export interface Results extends Provenance {
  readonly rows: readonly Row[];
}

export function readResults(): Results {
  return JSON.parse(readFileSync(latestFile, 'utf8')) as Results; // as writeResults wrote it
}

/** Writes latest.json, and everything that is generated from it. */
export function writeResults(results: Results): void {
  writeAtomically(latestFile, jsonOf(results), 0o644);
  // The pages must show the rounded figures, or regenerating them could change a digit.
  const stored = readResults();
  writeAtomically(pageFile, page(stored), 0o644);
  writeAtomically(readmeFile, withFigures(readFileSync(readmeFile, 'utf8'), stored), 0o644);
}

/** One line per workload. Six digits exceed the precision of any measurement. */
export function jsonOf({ rows, ...provenance }: Results): string {
  const rounded = (_: string, value: unknown): unknown => {
    if (typeof value !== 'number') return value;
    return Number.isFinite(value) ? Number(value.toPrecision(6)) : undefined;
  };
  const head = Object.entries(provenance).map(
    ([name, value]) => `  "${name}": ${JSON.stringify(value)},\n`,
  );
  const lines = rows.map((row) => `    ${JSON.stringify(row, rounded)}`);
  return `{\n${head.join('')}  "rows": [\n${lines.join(',\n')}\n  ]\n}\n`;
}
