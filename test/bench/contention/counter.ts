// The counter of ../load/counter.go, with Binnacle's client. It takes the same flags.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Client } from '../../../node/src/foundation/client/index.ts';

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: { endpoints: text, counter: text, processes: text, seconds: text },
});
const key = values.counter;
using client = new Client({ endpoints: values.endpoints.split(','), timeoutMs: 60_000 });

await client.put(`${key}/started/${process.pid}`, '');
while ((await client.count(`${key}/started/`, { prefix: true })) < Number(values.processes))
  await sleep(50);

const result = { operations: 0, maxMs: 0 };
const endMs = performance.now() + 1000 * Number(values.seconds);
while (performance.now() < endMs) {
  const beganMs = performance.now();
  await client.transaction(async (tx) => tx.put(key, String(Number((await tx.get(key)) ?? 0) + 1)));
  result.operations++;
  result.maxMs = Math.max(result.maxMs, performance.now() - beganMs);
}
console.log(JSON.stringify(result));
