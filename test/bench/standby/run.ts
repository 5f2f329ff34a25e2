/**
 * Measures a standby, and prints the tables of test/bench/results/standby.md.
 *
 *   npm run bench:standby -- [--small] [lag] [promotion] [memory] [requests]
 *
 * --small omits the runs with 2 GB, which need 20 GB of disk.
 */
import { parseArgs } from 'node:util';
import { buildGenerators } from '../lib/generator.ts';
import { asMarkdown, type Cells } from '../lib/table.ts';
import { lagCells } from './lag.ts';
import { memoryCells } from './memory.ts';
import { promotionCells } from './promotion.ts';
import { requestCells } from './requests.ts';

const [SMALL, LARGE] = [100e6, 2e9];

const { values, positionals } = parseArgs({
  options: { small: { type: 'boolean' } },
  allowPositionals: true,
});
const sizes = values.small ? [SMALL] : [SMALL, LARGE];
const parts = new Map<string, () => Promise<Cells>>([
  ['lag', () => lagCells(SMALL)],
  ['promotion', () => promotionCells(sizes)],
  ['memory', () => memoryCells(sizes)],
  ['requests', requestCells],
]);
const unknown = positionals.find((name) => !parts.has(name));
if (unknown !== undefined)
  throw new Error(`there is no part ${unknown}; choose from ${[...parts.keys()].join(', ')}`);

await buildGenerators(['versitygw']);
for (const [name, measure] of parts)
  if (positionals.length === 0 || positionals.includes(name))
    console.log(`${asMarkdown(await measure())}\n`);
