// The manual's scenarios on the cluster of the deployment tests.
import { isFullRun } from '../../node/src/platform/testing/variants.ts';
import { imageTag } from '../e2e/cluster/images.ts';
import { prepareCluster } from '../e2e/cluster/kind.ts';
import { repeatableTest } from '../e2e/scenario.ts';
import { play } from './reader.ts';
import { KUBERNETES } from './scenarios.ts';

for (const each of isFullRun ? KUBERNETES : [])
  repeatableTest(each.title, { concurrent: true }, async () => {
    await prepareCluster();
    await imageTag('current');
    await play(each);
  });
