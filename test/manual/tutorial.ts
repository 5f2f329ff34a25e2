// The Kubernetes tutorial, from a copy of the checkout. Each block must print what the page shows.
import assert from 'node:assert/strict';
import { ownKindCluster } from '../e2e/cluster/kind.ts';
import { print } from '../e2e/commands.ts';
import { Checkout } from '../e2e/installers/checkout.ts';
import { pulumiEnvironment } from '../e2e/installers/pulumi.ts';
import { blocksOf } from '../support/manual.ts';
import { scratchDirectory } from '../support/paths.ts';
import type { Scenario } from './reader.ts';

const BLOCKS = blocksOf('docs/getting-started/kubernetes.md');
const anchorOf = ({ id }: { readonly id: string }): string => id.split('#')[1]!;

/** Whether one line has these words in this order. `…` marks what the page leaves out. */
function isPrinted(line: string, output: string): boolean {
  const parts = line.split(/[ …]+/).map((word) => word.replaceAll(/\W/g, '\\$&'));
  return new RegExp(parts.join('.*')).test(output);
}

export const tutorial: Scenario = {
  title: 'the tutorial',
  blocks: { kubernetes: BLOCKS.map(anchorOf) },
  async run(reader) {
    reader.use(await ownKindCluster());
    const env = pulumiEnvironment(scratchDirectory('pulumi'));
    const { directory } = await Checkout.copyTo(scratchDirectory('tutorial'));
    // With a dumb terminal, Pulumi prints lines instead of redrawing a table.
    Object.assign(reader.env, process.env, env, {
      TERM: 'dumb',
      PULUMI_HOME: reader.path('pulumi'),
    });
    reader.values['login --local'] = `login ${env['PULUMI_BACKEND_URL']}`;
    await reader.type(`HERE='${directory}'`);
    const wrong: string[] = [];
    for (const block of BLOCKS) {
      const beganMs = performance.now();
      const output = await reader.type(`cd "$HERE"\n${reader.take(anchorOf(block))}\nHERE=$PWD`);
      print(output);
      print(`== ${block.id}: ${Math.round((performance.now() - beganMs) / 1000)} s`);
      wrong.push(...block.shown.filter((line) => !isPrinted(line, output)));
    }
    assert.deepEqual(wrong, [], 'the page shows lines that were not printed');
  },
};
