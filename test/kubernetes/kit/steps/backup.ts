// Backups to a volume and to S3, and restores, through the kubectl plugin while clients work.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { repositoryDirectory } from '../../../support/paths.ts';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { run, type Outcome } from '../../../support/process.ts';
import { RELEASE, type Kit } from '../kit.ts';
import type { RolledBack } from '../../../support/ledger.ts';
import type { S3Server } from '../s3.ts';
import type { Step } from '../step.ts';

/** What the backup job tells in ConfigMap R-backup-status (node/src/backup/status.ts). */
interface BackupStatus {
  readonly lastVerified: null | {
    readonly name: string;
    readonly savedAt: string;
    readonly revision: number;
    readonly keys: number;
  };
  readonly lastError: string;
  readonly destination: string;
}

/** Revisions between a backup and what is written after its restore. */
const REVISION_BUMP = 1_000_000_000;
const PLUGIN_TIMEOUT_MS = 240_000;
const S3_SECRET = 's3-credentials';

async function backupStatus(kit: Kit): Promise<BackupStatus> {
  const found = await kit.kubectl.get<{ data: Record<string, string> }>(
    'configmap',
    `${RELEASE}-backup-status`,
  );
  return JSON.parse(found?.data['status.json'] ?? '{}') as BackupStatus; // as the job writes it
}

/** `kubectl binnacle`, whatever its exit code. */
export function tryPlugin(kit: Kit, ...args: string[]): Promise<Outcome> {
  const program = join(repositoryDirectory, 'node/bin/kubectl-binnacle');
  return run(program, ['-n', kit.namespace, ...args], { timeoutMs: PLUGIN_TIMEOUT_MS });
}

export async function plugin(kit: Kit, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryPlugin(kit, ...args);
  assert.equal(code, 0, `kubectl binnacle ${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

interface Listed {
  readonly name: string;
  readonly reason: string;
  readonly content: { readonly revision: number };
}

/** Newest first. */
async function listBackups(kit: Kit): Promise<Listed[]> {
  return JSON.parse(await plugin(kit, 'backup', 'list', '-o', 'json')) as Listed[]; // the command's own output
}

export async function backUp(kit: Kit): Promise<NonNullable<BackupStatus['lastVerified']>> {
  const { revision: before } = await kit.client.range('kit/', { limit: 1 });
  await plugin(kit, 'backup');
  const { lastError, lastVerified } = await backupStatus(kit);
  assert.equal(lastError, '');
  assert.ok(lastVerified, 'there is a verified backup');
  const { revision, keys } = lastVerified;
  assert.ok(revision >= before, `verified at ${revision}, begun at ${before}`);
  assert.ok(keys > 0, 'keys were compared');
  return lastVerified;
}

const toVolume: Step = {
  title: 'backup to a volume, under a LimitRange',
  group: 'backup',
  withoutFailures: true,
  async run(kit) {
    await kit.kubectl.apply({
      apiVersion: 'v1',
      kind: 'LimitRange',
      metadata: { name: 'defaults' },
      spec: { limits: [{ type: 'Container', default: { 'ephemeral-storage': '1Gi' } }] },
    });
    const destination = { kind: 'volume', volume: { size: '1Gi' } } as const;
    await kit.configure({ backup: { enabled: true, destination } });
    await backUp(kit);
  },
};

const toS3 = ({ endpoint, bucket, credentials }: S3Server): Step => ({
  title: 'backup to S3 (versitygw)',
  group: 'backup',
  withoutFailures: true,
  async run(kit) {
    await kit.kubectl.apply({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: S3_SECRET },
      stringData: credentials,
    });
    const s3 = { bucket, endpoint, prefix: kit.namespace, credentialsSecret: S3_SECRET };
    await kit.configure({ backup: { enabled: true, destination: { kind: 's3', s3 } } });
    await backUp(kit);
  },
});

/** What the restore took back is in its safety backup, down to the last write that was acknowledged. */
function assertAllSaved(kit: Kit, safety: Listed | undefined, { from, to }: RolledBack): void {
  const taken = kit.workload.ledger.writes.map(({ revision }) => revision);
  const last = Math.max(...taken.filter((revision) => revision > from && revision <= to));
  assert.ok(
    safety?.reason === 'before-restore' && safety.content.revision >= last,
    `${last} was acknowledged, and the safety backup ends at ${safety?.content.revision}`,
  );
}

/** The backup that both restores use, with the revision that verification found in it. Its manifest gives only a lower bound. */
let restored: BackupStatus['lastVerified'];

/** The ledger then checks that exactly the writes after that backup are gone. */
const restoreByName: Step = {
  title: 'restore NAME from S3, not the newest backup',
  group: 'backup',
  bootstrapsAgain: true,
  async run(kit) {
    const { lastVerified: older } = await backupStatus(kit);
    assert.ok(older, 'there is a verified backup');
    const newer = await backUp(kit);
    assert.ok(newer.revision > older.revision, 'clients wrote between the two backups');
    for (const surplus of [
      ['backup', 'lst'],
      ['restore', older.name, newer.name, '--yes'],
    ])
      assert.equal(
        (await tryPlugin(kit, ...surplus)).code,
        128,
        `${surplus.join(' ')} is rejected`,
      );
    const { workload } = kit;
    const { relists } = workload.watcher;
    const printed = await plugin(kit, 'restore', older.name, '--yes');
    assert.ok(printed.includes(`Restored ${older.name}`), printed);
    restored = older;
    const from = older.revision;
    const range = { from, to: from + REVISION_BUMP };
    workload.ledger.rollBack(range);
    const [safety, ...others] = await listBackups(kit);
    assert.deepEqual(
      others.map(({ name }) => name),
      [newer.name, older.name],
      'no other command took a backup',
    );
    assertAllSaved(kit, safety, range);
    await kit.settled(kit.members);
    const { revision } = await kit.client.range('kit/', { limit: 1 });
    assert.ok(revision >= from + REVISION_BUMP, `revision ${revision} after the restore`);
    assert.equal(
      workload.watcher.relists,
      relists + 1,
      'the watcher is told that it missed events',
    );
  },
};

/** A write that an empty cluster acknowledged would be missing from the ledger's check, and a read from it would be stale. */
const restoreAfterLoss: Step = {
  title: 'all volumes lost, restore',
  group: 'backup',
  bootstrapsAgain: true,
  stopsTheCluster: true,
  async run(kit) {
    const pods = (await kit.pods()).map(({ metadata }) => metadata.name);
    await kit.kubectl.run('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), '--wait=false');
    await kit.kubectl.run('delete', 'pod', ...pods, '--grace-period=1');
    const reason = '--field-selector=reason=AllVolumesEmpty';
    await eventually(
      'Event AllVolumesEmpty',
      async () => (await kit.kubectl.run('get', 'events', reason, '-o', 'name')) || undefined,
      120_000,
    );
    const oldest = (await listBackups(kit)).at(-1);
    assert.ok(oldest && restored?.name === oldest.name, 'the restored backup is still there');
    const from = restored.revision;
    const seen = Math.max(
      ...kit.workload.ledger.writes.slice(-100).map(({ revision }) => revision),
    );
    kit.workload.ledger.rollBack({ from, to: seen });
    await plugin(kit, 'restore', oldest.name, '--yes');
    await kit.settled(kit.members);
    const { revision } = await kit.client.range('kit/', { limit: 1 });
    assert.ok(revision > seen, `revision ${revision} after clients have seen ${seen}`);
  },
};

export const backups = (s3: S3Server): readonly Step[] => [
  toVolume,
  toS3(s3),
  restoreByName,
  restoreAfterLoss,
];
