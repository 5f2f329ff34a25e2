import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const MODULE = JSON.stringify(new URL('compiled-code.ts', import.meta.url).href);

/** Optimizes a function, and then collects garbage while the class that it reads has no instance. */
const scriptOf = (keeps: boolean): string => `
import { keepCompiledCode } from ${MODULE};
const { transfer } = ArrayBuffer.prototype;
let detached = 0;
ArrayBuffer.prototype.transfer = function (length) { detached++; return transfer.call(this, length); };
if (${keeps}) keepCompiledCode();
class Call { constructor() { this.id = 1; } }
const idOf = (call) => call.id;
new Function('f', 'Call', \`%PrepareFunctionForOptimization(f);
  for (let i = 0; i < 100; i++) f(new Call());
  %OptimizeFunctionOnNextCall(f); f(new Call());\`)(idOf, Call);
for (let i = 0; i < 8; i++) gc();
console.log(JSON.stringify([detached, new Function('f', 'return %ActiveTierIsTurbofan(f)')(idOf), Call.name]));
`;

function run(keeps: boolean): unknown {
  const flags = ['--expose-gc', '--allow-natives-syntax', '--input-type=module'];
  return JSON.parse(String(execFileSync(process.execPath, [...flags, '-e', scriptOf(keeps)])));
}

// V8 does not promise to honor a flag that is set while it runs, so its own state is the evidence.
test('a buffer is detached up front, and optimized code outlasts full collections', () => {
  expect(run(false)).toEqual([0, false, 'Call']);
  expect(run(true)).toEqual([1, true, 'Call']);
});
