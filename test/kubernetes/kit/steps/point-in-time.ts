// Continuous archiving to S3 while clients write, and bootstrap.from after all volumes are destroyed.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import type { Config } from '../installation.ts';
import { RELEASE, type Kit } from '../kit.ts';
import type { Kubectl } from '../kubectl.ts';
import { KEY_PREFIX } from '../../../support/ledger.ts';
import type { S3Server } from '../s3.ts';
import type { Step } from '../step.ts';
import { plugin } from './backup.ts';

const SECRET = 'backup-access';
const ENCRYPTION_KEY = randomBytes(32).toString('hex');
export const RESTORE_TIMEOUT_MS = 300_000;

/** A fixed prefix, which a clone that is installed with the same values shares. */
export function archiveConfig({ bucket, endpoint }: S3Server): NonNullable<Config['backup']> {
  return {
    enabled: true,
    continuous: true,
    archive: { interval: '500ms' },
    destination: {
      kind: 's3',
      s3: { bucket, endpoint, prefix: 'pitr', credentialsSecret: SECRET },
    },
    encryption: { secret: SECRET },
  };
}

export function createBackupSecret(kubectl: Kubectl, { credentials }: S3Server): Promise<void> {
  const stringData = { ...credentials, key: ENCRYPTION_KEY };
  return kubectl.apply({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: SECRET },
    stringData,
  });
}

/** Waits until the archive has every earlier write, and returns a time that restores them. */
export async function untilArchived(kit: Kit): Promise<string> {
  const now = new Date();
  const isArchived = async () => {
    // An idle cluster writes no timestamps.
    await kit.client.put('heartbeat', '');
    const status = await kit.client.archive.status();
    if (status !== undefined && status.archivedMs > now.getTime()) return status.archivedMs;
    throw new Error(status?.error || 'it is behind');
  };
  const stampMs = await eventually(
    `the archive of ${kit.namespace}`,
    isArchived,
    RESTORE_TIMEOUT_MS,
  );
  // A restore to `now` would use the timestamp before it, which may precede the last write.
  return new Date(stampMs).toISOString();
}

async function untilBootstrapIsIdle({ kubectl }: Kit): Promise<void> {
  const replicas = ['deployment', `${RELEASE}-bootstrap`, '-o', 'jsonpath={.spec.replicas}'];
  const isIdle = async () => (await kubectl.run('get', ...replicas)) === '0' || undefined;
  await eventually('the bootstrap Deployment to scale to zero', isIdle, 120_000);
}

/** The checks after the step show that the cluster ID and the data are unchanged. */
const enable = (s3: S3Server): Step => ({
  title: 'backup.continuous and bootstrap.from on a running cluster',
  group: 'pitr',
  withoutFailures: true,
  async run(kit) {
    const before = await kit.incarnations();
    await createBackupSecret(kit.kubectl, s3);
    await kit.configure({
      backup: archiveConfig(s3),
      bootstrap: { from: { destination: { kind: 'backup' } } },
    });
    await untilArchived(kit);
    await untilBootstrapIsIdle(kit);
    assert.deepEqual(await kit.incarnations(), before, 'no member is restarted');
    assert.match(await plugin(kit, 'status'), /^ {2}archive {5}.*timeline/m);
    const isVerified = async () => /^ {2}backup +verified/m.exec(await plugin(kit, 'status'))?.[0];
    await eventually('the base backup in the status', isVerified, RESTORE_TIMEOUT_MS);
  },
});

/** A write that an empty cluster acknowledged would fail the ledger's check, and a read from one would be stale. */
const totalLoss: Step = {
  title: 'all volumes destroyed, bootstrap.from',
  group: 'pitr',
  bootstrapsAgain: true,
  stopsTheCluster: true,
  async run(kit) {
    const { kubectl, workload } = kit;
    const { writes } = workload.ledger;
    const promised = writes.at(-1)?.revision ?? Infinity;
    await untilArchived(kit);
    const oldId = await kit.clusterId();
    const pods = (await kit.pods()).map(({ metadata }) => metadata.name);
    await kubectl.run('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), '--wait=false');
    // Members and the archiver, which would otherwise upload the last writes while the members shut down.
    const victims = `${kit.selector},app.kubernetes.io/component in (member,archive)`;
    await kubectl.run('delete', 'pod', '-l', victims, '--grace-period=1');
    const seen = Math.max(...writes.slice(-100).map(({ revision }) => revision));
    const isBack = async () => (await kit.clusterId()) !== oldId || undefined;
    await eventually('the restored cluster', isBack, RESTORE_TIMEOUT_MS);
    await kit.settled(kit.members);

    let restored = 0;
    for await (const kv of kit.client.getAll(KEY_PREFIX, { prefix: true, keysOnly: true }))
      if (kv.modRevision <= seen) restored = Math.max(restored, kv.modRevision);
    assert.ok(restored >= promised, `restored revision ${restored}; ${promised} was archived`);
    workload.ledger.rollBack({ from: restored, to: seen });
    console.log(`  lost ${seen - restored} of ${seen} revisions`);
    await untilBootstrapIsIdle(kit);
    await untilArchived(kit);
  },
};

export const pointInTime = (s3: S3Server): readonly Step[] => [enable(s3), totalLoss];
