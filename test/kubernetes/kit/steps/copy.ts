// The namespace is copied as Velero does with a namespace mapping: the same Secrets, ConfigMaps and volume contents.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { chart } from '../chart.ts';
import { Kit, RELEASE } from '../kit.ts';
import type { Pod } from '../kubectl.ts';
import { PodLogs } from '../pod-logs.ts';
import { whileFrozen } from '../processes.ts';
import type { Step } from '../step.ts';
import { followSection } from './manual.ts';

interface Stored {
  readonly metadata: {
    readonly name: string;
    readonly labels?: object;
    readonly annotations?: object;
  };
  readonly spec?: { readonly volumeName?: string };
}

/** The directory of the test cluster, in which the nodes' disks are. */
const stateDirectory = (): string => dirname(process.env['KUBECONFIG'] ?? '');

async function copyObjects(from: Kit, to: Kit): Promise<void> {
  const selector = `${from.selector},app.kubernetes.io/managed-by=binnacle`;
  const objects = await from.kubectl.list<Stored>('secrets,configmaps', selector);
  await to.kubectl.apply(
    ...objects.map(({ metadata: { name, labels, annotations }, ...rest }) => ({
      ...rest,
      metadata: { name, labels, annotations },
    })),
  );
}

/** As a volume snapshot: what a power failure would leave. */
async function copyVolume(from: Kit, to: Kit, pod: Pod): Promise<void> {
  const claim = await from.kubectl.get<Stored>('pvc', `data-${pod.metadata.name}`);
  const source = await from.kubectl.get<Stored>('pv', claim?.spec?.volumeName ?? '');
  assert.ok(claim !== undefined && source !== undefined);
  const name = `copy-${randomUUID()}`;
  const volumes = join(stateDirectory(), pod.spec.nodeName ?? '', 'lib/volumes');
  whileFrozen(from.kubectl, pod.metadata.name, () => {
    execFileSync('cp', ['-a', join(volumes, source.metadata.name), join(volumes, name)]);
  });
  const local = { path: `/var/lib/volumes/${name}` };
  await to.kubectl.apply(
    {
      ...source,
      metadata: { name, annotations: source.metadata.annotations },
      spec: {
        ...source.spec,
        local,
        claimRef: { namespace: to.namespace, name: claim.metadata.name },
      },
    },
    {
      ...claim,
      metadata: { name: claim.metadata.name },
      spec: { ...claim.spec, volumeName: name },
    },
  );
}

async function expectRefusal(copy: Kit, origin: string): Promise<void> {
  for (let ordinal = 0; ordinal < copy.members; ordinal++) {
    const path = `/api/v1/namespaces/${copy.namespace}/pods/${copy.podName(ordinal)}:2381/proxy/probe/startup`;
    const refuses = async () => {
      const { stderr } = await copy.kubectl.try(['get', '--raw', path]);
      return stderr.includes(`belongs to StatefulSet ${origin}`) || undefined;
    };
    await eventually(`the refusal of ${copy.podName(ordinal)}`, refuses, 90_000);
  }
  const reports = async () => {
    const { stdout } = await copy.kubectl.try([
      'exec',
      copy.podName(0),
      '--',
      'binnacle',
      'doctor',
    ]);
    assert.match(stdout, /CRITICAL .* belongs to StatefulSet .*\n.*binnacle recover --adopt/);
    return true;
  };
  await eventually("doctor's finding", reports, 90_000);
}

async function adopt(original: Kit, copy: Kit, writes: number): Promise<void> {
  const clusterId = await original.clusterId();
  const values = { 'binnacle-0': copy.podName(0), staging: copy.namespace };
  await followSection(copy, 'disaster-recovery#adopt-copied-volumes', values);
  await copy.untilJobs();
  await copy.access.start();
  await copy.settled(copy.members);
  assert.notEqual(await copy.clusterId(), clusterId);
  for (const { key, revision } of original.workload.ledger.writes.slice(0, writes).slice(-20))
    assert.equal((await copy.client.get(key))?.modRevision, revision, key);
  await copy.client.put('only-in-the-copy', '');
  assert.equal(await original.client.get('only-in-the-copy'), undefined);
}

export const copied: Step = {
  title: 'the namespace is copied, and the copy adopted',
  group: 'copy',
  withoutFailures: true,
  async run(kit) {
    if (!existsSync(join(stateDirectory(), 'settings'))) {
      console.log(
        "  THE COPY IS NOT TESTED: this cluster's volumes are not directories of this machine",
      );
      return;
    }
    const directory = join(kit.directory, 'copy');
    mkdirSync(directory);
    const copy = new Kit({
      namespace: `${kit.namespace}-copy`,
      config: kit.config,
      installation: (kubectl) => chart(kubectl, directory),
      directory,
    });
    const before = await kit.incarnations();
    await eventually(
      'a write',
      async () => kit.workload.ledger.writes.length > 0 || undefined,
      30_000,
    );
    const writes = kit.workload.ledger.writes.length;
    await copy.kubectl.freshNamespace();
    const logs = new PodLogs(copy.kubectl, join(directory, 'pods'));
    try {
      await copyObjects(kit, copy);
      for (const pod of await kit.pods()) await copyVolume(kit, copy, pod);
      await copy.installation.apply(copy.config);
      await expectRefusal(copy, `${kit.namespace}/${RELEASE}`);
      await adopt(kit, copy, writes);
      assert.deepEqual(await kit.incarnations(), before, "the original's processes");
    } finally {
      await copy.stop();
      await logs.stop();
      await copy.kubectl.run('delete', 'namespace', copy.namespace, '--wait=false');
    }
  },
};
