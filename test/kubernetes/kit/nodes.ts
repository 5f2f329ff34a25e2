// Power failures of the nodes that the shared scripts run. Each node is a zone.
import assert from 'node:assert/strict';
import { basename, dirname } from 'node:path';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { script } from '../scripts.ts';
import type { Kit } from './kit.ts';

const LIMIT_MS = 180_000;

export const clusterDirectory = (): string => dirname(process.env['KUBECONFIG'] ?? '');

/** Keeps the node down until Kubernetes has noticed, and clients have written without it. */
export async function whileNodeIsDown(kit: Kit, node: string): Promise<void> {
  const cluster = ['--name', basename(clusterDirectory())];
  await script('down.sh', [...cluster, node], LIMIT_MS);
  try {
    await kit.kubectl.run(
      'wait',
      `node/${node}`,
      '--for=condition=Ready=Unknown',
      '--timeout=110s',
    );
    const { writes } = kit.workload.ledger;
    const before = writes.length;
    const hasWritten = () => Promise.resolve(writes.length > before + 100 || undefined);
    assert.ok(await eventually(`writes without ${node}`, hasWritten, LIMIT_MS));
  } finally {
    await script('up.sh', cluster, LIMIT_MS);
  }
  await kit.kubectl.run('wait', `node/${node}`, '--for=condition=Ready', '--timeout=110s');
}
