// npm run sim:search -- [--only NAME[,NAME]] [--delays N]: runs the searches with N more delays.
import { parseArgs } from 'node:util';
import { CASES } from './cases.ts';
import { explore } from './search.ts';

const { values } = parseArgs({
  options: { only: { type: 'string' }, delays: { type: 'string', default: '0' } },
});
if (!/^\d$/.test(values.delays)) throw new Error('--delays must be a number from 0 to 9');
const names = Object.keys(CASES);

let total = 0;
for (const name of values.only?.split(',') ?? names) {
  const usual = CASES[name];
  if (usual === undefined) throw new Error(`unknown search ${name}; use ${names.join(', ')}`);
  const delay = (usual.anywhere.delay ?? 0) + Number(values.delays);
  const before = process.cpuUsage();
  const { states, violation } = explore({ ...usual, anywhere: { ...usual.anywhere, delay } });
  const seconds = (process.cpuUsage(before).user / 1e6).toFixed(1);
  console.log(`${name}: ${states} states in ${seconds} CPU s, ${violation ?? 'no violation'}`);
  total += states;
  if (violation !== undefined) process.exitCode = 1;
}
console.log(`${total} states in all`);
