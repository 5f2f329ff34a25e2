// Kills `pulumi up` as a CI timeout does. The next update must finish, and must take nothing from others.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import fc from 'fast-check';
import { sleep } from '../../../node/src/platform/testing/waiting.ts';
import { Background } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { COMMAND_LIMIT_MS } from '../kind/checkout.ts';
import {
  assertRejected,
  assertVoters,
  binnacle,
  destroy,
  kubectl,
  pulumi,
  set,
  UP,
} from './cli.ts';

const SEED = Number(process.env['KILL_SEED'] ?? 1);
const OPERATION = /kubernetes:\S+ \S+ +(creating|updating|deleting)[a-z ]* \(0s\) *$/gm;

/** Plugins have process groups of their own. */
function withDescendants(pid: string): string[] {
  const children = spawnSync('pgrep', ['-P', pid], { encoding: 'utf8' }).stdout.match(/\d+/g) ?? [];
  return [pid, ...children.flatMap(withDescendants)];
}

/** @param moment resolves when the update is to be killed */
export async function killUpdate(moment: (update: Background) => Promise<unknown>): Promise<void> {
  const update = new Background('pulumi', UP);
  await moment(update);
  if (!update.hasEnded) spawnSync('kill', ['-KILL', ...withDescendants(`${update.pid}`)]);
  await update.ended();
  await pulumi('cancel', '--yes');
}

/** Each update continues the one before, and is killed during one of its first operations. */
async function killRepeatedly(numRuns: number, maxOperations: number): Promise<void> {
  const point = fc.noBias(fc.tuple(fc.integer({ min: 1, max: maxOperations }), fc.nat(4_000)));
  for (const [operations, delayMs] of fc.sample(point, { seed: SEED + numRuns, numRuns }))
    await killUpdate(async (update) => {
      const started = () => update.output.match(OPERATION) ?? [];
      const isDue = (output: string) => started().length >= operations || /^Duration/m.test(output);
      await update.until(isDue, COMMAND_LIMIT_MS);
      await sleep(delayMs);
      assert.doesNotMatch(update.output, /error:/);
      console.log(`       killed after ${started().at(-1)}`);
    });
}

const uids = (kinds: string) => kubectl.run('get', kinds, '-o=jsonpath={.items[*].metadata.uid}');

async function newStack(name: string): Promise<void> {
  copyFileSync('Pulumi.kind.yaml', `Pulumi.${name}.yaml`);
  await pulumi('stack', 'init', name);
}

const STEPS: Record<string, () => Promise<void>> = {
  async 'a killed first deployment is finished'() {
    await newStack('killed');
    // What remains if the very first operation is killed.
    const labels = {
      'binnacle.dev/storage': 'persistent',
      'app.kubernetes.io/instance': 'binnacle',
    };
    await kubectl.apply({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: 'binnacle', labels },
    });
    await killRepeatedly(4, 20);
    await pulumi('up', '--yes');
    await assertVoters(3);
    await binnacle('binnacle-0', 'ctl', 'put', 'greeting', 'hello');
  },

  async 'a killed change is finished, after a part of it is reverted'() {
    await set('members', '4');
    await set('podAnnotations.changed', 'once');
    await killRepeatedly(3, 8);
    await pulumi('config', 'rm', 'podAnnotations');
    await pulumi(...UP);
    await assertVoters(4);
    assert.match(await binnacle('binnacle-3', 'ctl', 'get', 'greeting'), /hello/);
  },

  async 'the objects of another stack, and of another tool, are left alone'() {
    await kubectl.run('create', 'service', 'clusterip', 'binnacle-0', '--tcp=80');
    const kinds = 'serviceaccounts,statefulsets';
    const service = () => kubectl.run('get', 'service/binnacle-0', '-o=yaml');
    const before = [await uids(kinds), await service()];
    await newStack('other');
    await assertRejected(UP, /already exists/);
    await pulumi('stack', 'select', 'killed');
    await set('memberServices.enabled', 'true');
    await set('memberServices.type', 'NodePort');
    await assertRejected(UP, /binnacle-0.*already exists/);
    assert.deepEqual([await uids(kinds), await service()], before);
    await kubectl.run('delete', 'service', 'binnacle-0');
  },

  'destroy then keeps only the data': () => destroy(),
};

export async function runKilledSteps(report: Report): Promise<void> {
  console.log(`  KILL_SEED=${SEED}`);
  for (const [title, step] of Object.entries(STEPS)) if (!(await report.test(title, step))) return;
}
