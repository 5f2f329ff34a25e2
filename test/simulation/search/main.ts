// npm run sim:search -- [--only NAME[,NAME]] [--delays N]: runs the searches with N more delays.
import { parseArgs } from 'node:util';
import { CASES } from './cases.ts';
import { explore } from './search.ts';

const { values } = parseArgs({
  options: { only: { type: 'string' }, delays: { type: 'string', default: '0' } },
});
if (!/^\d$/.test(values.delays)) throw new Error('--delays must be a number from 0 to 9');
const names = Object.keys(CASES);

for (const name of values.only?.split(',') ?? names) {
  if (CASES[name] === undefined) throw new Error(`unknown search ${name}; use ${names.join(', ')}`);
  const [opening, usual] = CASES[name];
  const bounds = { ...usual, delay: (usual.delay ?? 0) + Number(values.delays) };
  const { states, violation } = explore(opening, bounds);
  console.log(
    `${name} ${JSON.stringify(bounds)}: ${states} states, ${violation ?? 'no violation'}`,
  );
  if (violation !== undefined) process.exitCode = 1;
}
