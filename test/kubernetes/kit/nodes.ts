// The nodes of the cluster under test, which are kind's containers or processes of the cluster scripts. Each is a zone.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { succeed } from '../kind/checkout.ts';
import { script } from '../scripts.ts';
import type { Kit } from './kit.ts';

const LIMIT_MS = 180_000;

const clusterDirectory = (): string => dirname(process.env['KUBECONFIG'] ?? '');

export const isKind = (): boolean => !existsSync(join(clusterDirectory(), 'settings'));

export const clusterScript = (name: string, ...args: string[]): Promise<string> =>
  script(name, ['--name', basename(clusterDirectory()), ...args], LIMIT_MS);

/** The node's connection tracking table. */
export async function connectionsOf(node: string): Promise<string> {
  // Ubuntu's kernel lacks the file.
  const read = 'cat /proc/net/nf_conntrack || conntrack -L';
  if (isKind()) return succeed('docker', ['exec', node, 'sh', '-c', read]);
  const [parent = ''] = readFileSync(join(clusterDirectory(), 'pids', node), 'utf8').split(/\s/);
  const [pid] = (await succeed('pgrep', ['-P', parent])).split('\n');
  return readFileSync(`/proc/${pid}/net/nf_conntrack`, 'latin1');
}

/** Keeps the node down until Kubernetes has noticed, and clients have written without it. */
export async function whileNodeIsDown(kit: Kit, node: string): Promise<void> {
  await (isKind() ? succeed('docker', ['kill', node]) : clusterScript('down.sh', node));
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
    await (isKind() ? succeed('docker', ['start', node]) : clusterScript('up.sh'));
  }
  await kit.kubectl.run('wait', `node/${node}`, '--for=condition=Ready', '--timeout=110s');
}
