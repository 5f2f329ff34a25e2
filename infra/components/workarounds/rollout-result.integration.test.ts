// Updates whose gate has the outputs of a failed rollout, with a stand-in for kubectl.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { ROLLOUT_GATE, ROLLOUT_RESULT } from '../../../node/src/operations/kubernetes/index.ts';
import { BinnacleCluster } from '../index.ts';
import { capture } from '../testing/capture.ts';

const bin = mkdtempSync(join(tmpdir(), 'binnacle-result-'));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(bin, { recursive: true });
});

const SET = {
  metadata: { annotations: { [ROLLOUT_GATE]: 'gate' } },
  status: { updateRevision: 'new' },
};
const gateWith = (result?: object) => ({
  metadata: { namespace: 'db', annotations: { [ROLLOUT_RESULT]: JSON.stringify(result) } },
});

/** @param live the gate's result at each lookup. Without any, kubectl fails */
function update(live: readonly (object | undefined)[], isPreview = false) {
  const gates = join(bin, 'gates');
  writeFileSync(gates, live.map((result) => `${JSON.stringify(gateWith(result))}\n`).join(''));
  const script = `#!${process.execPath}
    const fs = require('node:fs');
    const [gate, ...later] = fs.readFileSync('${gates}', 'utf8').split('\\n');
    if (gate === '') process.exit(1);
    if (process.argv.includes('statefulset')) console.log('${JSON.stringify(SET)}');
    if (!process.argv.includes('deployment')) process.exit(0);
    fs.writeFileSync('${gates}', later.join('\\n'));
    console.log(gate);`;
  writeFileSync(join(bin, 'kubectl'), script, { mode: 0o755 });
  vi.stubEnv('PATH', bin).stubEnv('KUBECONFIG', join(bin, 'kubectl'));
  const outputsOf = (_: string, inputs: object) =>
    JSON.stringify(inputs).includes('schedulingGates')
      ? gateWith({ revision: 'new', failure: 'the recorded cause' })
      : {};
  return capture(() => void new BinnacleCluster('db'), { outputsOf, isPreview });
}

test('the update fails with the current cause', async () => {
  await expect(update([{ revision: 'new', failure: 'no memory' }])).rejects.toThrow('no memory');
});

test('without kubectl, it fails with the recorded cause', async () => {
  await expect(update([])).rejects.toThrow(/the recorded cause.*--refresh/);
});

test('it waits for a retry, and ignores the failure of another template', async () => {
  const live = [undefined, { revision: 'old', failure: 'no memory' }, { revision: 'new' }];
  expect((await update(live)).resources.map(({ name }) => name)).toContain('db-service');
});

test('a preview does not fail', async () => {
  expect((await update([], true)).resources.map(({ name }) => name)).toContain('db-service');
});
