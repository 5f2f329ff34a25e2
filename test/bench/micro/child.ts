// Measures one benchmark in a fresh process, because earlier code would affect V8's optimizations.
//
//   child.ts FILE NAME    prints the measurement as JSON
import { pathToFileURL } from 'node:url';
import type { Benchmarks } from '../../../node/src/foundation/base/testing/benchmark.ts';
import { measure } from './measure.ts';

const [file = '', name = ''] = process.argv.slice(2);
// Every such file exports this; run.ts has read it before.
const { benchmarks } = (await import(pathToFileURL(file).href)) as { benchmarks: Benchmarks };
const benchmark = benchmarks[name];
if (benchmark === undefined) throw new Error(`no benchmark ${name} in ${file}`);
console.log(JSON.stringify(await measure(benchmark)));
process.exit(0);
