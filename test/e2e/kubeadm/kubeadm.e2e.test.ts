// Runs the manual's commands for kubeadm clusters, with the real kubeadm. They replace the control
// plane, so each test creates a cluster.
import { isFullRun, variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { keepsClusters } from '../cluster/kind.ts';
import { print } from '../commands.ts';
import { repeatableTest } from '../scenario.ts';
import { Cluster, type ClusterSpec, type Steps } from './cluster.ts';
import { CONTAINER_STEPS } from './containers.ts';
import { buildImages, type Images } from './images.ts';
import { eventSteps } from './scenarios/events.ts';
import { lifecycleSteps } from './scenarios/lifecycle.ts';
import { lostNodeSteps } from './scenarios/lost-nodes.ts';
import { operatorSteps } from './scenarios/operators.ts';
import { lostDataSteps, namespaceSteps, resetSteps } from './scenarios/protect.ts';
import { switchSteps } from './scenarios/switch.ts';
import { threeNodeSteps } from './scenarios/three-nodes.ts';

let images: Promise<Images> | undefined;

async function runSteps(steps: Steps): Promise<void> {
  for (const [title, step] of Object.entries(steps)) {
    const beganMs = Date.now();
    await step();
    print(`  ok   ${title} (${Date.now() - beganMs} ms)`);
  }
}

/** Each story continues from the one before. */
function onCluster(
  title: string,
  spec: ClusterSpec,
  stories: readonly ((own: Cluster) => Steps)[],
): void {
  repeatableTest(title, { concurrent: false }, async () => {
    const own = new Cluster(spec, await (images ??= buildImages()));
    try {
      await own.create();
      for (const story of stories) await runSteps(story(own));
    } catch (error) {
      print(await own.diagnostics());
      throw error;
    } finally {
      if (!keepsClusters) await own.delete();
    }
  });
}

repeatableTest('run the drop-in image in containers', { concurrent: false }, async () => {
  await (images ??= buildImages());
  await runSteps(CONTAINER_STEPS);
});

onCluster(
  'switch from etcd and back',
  { name: 'kubeadm-on-etcd', store: 'etcd' },
  variants([switchSteps, operatorSteps, eventSteps]),
);

if (isFullRun) {
  onCluster(
    'switch three control plane nodes',
    { name: 'kubeadm-four-nodes', store: 'etcd', workers: 3 },
    [threeNodeSteps],
  );
  // In this order, the archive must survive a certificate renewal, an upgrade and a restored
  // snapshot.
  onCluster('protect a control plane', { name: 'kubeadm-on-binnacle', store: 'binnacle' }, [
    namespaceSteps,
    lifecycleSteps,
    lostDataSteps,
    resetSteps,
  ]);
  onCluster('lose control plane nodes', { name: 'kubeadm-three', store: 'binnacle', workers: 2 }, [
    lostNodeSteps,
  ]);
}
