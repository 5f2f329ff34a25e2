// `binnacle recover-node` on three control plane nodes.
import { expect, test } from 'vitest';
import type { TestNode } from './nodes.ts';
import { expectRejection, protectedNodes, untilDoctor } from './protected-nodes.ts';

test('one, two and all of three nodes lose their data', async () => {
  const { nodes, loseData, expectHealthy } = await protectedNodes(3, false);
  const [first, second, third] = nodes as [TestNode, TestNode, TestNode];

  await loseData(...nodes);
  await expectRejection(second, 'on m1 first');
  await third.member.kill();
  await expectRejection(first, 'still exists on m3');
  third.member.start();
  await untilDoctor(third, 1, '`binnacle recover-node`');
  for (const node of nodes) await node.succeed('recover-node');

  await first.succeed('restore', '--in-place', '--yes=prod');
  await loseData(first);
  await first.succeed('recover-node');
  await first.succeed('restore', '--in-place', '--yes=prod', '--no-safety-backup');

  await first.succeed('ctl', 'put', 'newer', 'than the backups');
  await third.succeed('ctl', 'get', 'newer');
  await loseData(first, second);
  await expectRejection(first, '--force` on m3');
  await third.succeed('recover-node', '--force');
  for (const node of [first, second]) await node.succeed('recover-node');
  await expectHealthy();
  expect(await second.succeed('ctl', 'get', 'newer')).toContain('than the backups');
}, 900_000);
