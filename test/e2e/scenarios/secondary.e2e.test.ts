// A second backup destination, with the settings and commands of the manual.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { blocksOf, commandsOf, withValues } from '../../support/manual.ts';
import { oracle, repositoryDirectory } from '../../support/paths.ts';
import { hostAddress } from '../cluster/kind.ts';
import { startS3, type S3Server } from '../cluster/s3.ts';
import { until } from '../commands.ts';
import type { Config } from '../installers/installer.ts';
import { Pulumi } from '../installers/pulumi.ts';
import { scenario } from '../scenario.ts';
import { ALL_MEMBERS, loseVolumes } from '../store/faults.ts';
import { backupStatus, REVISION_BUMP, untilArchived, type Backup } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const RECOVERY = 'disaster-recovery#recover-after-the-first-destination-and-the-namespace-are-lost';
const LOST_CLUSTER = 'disaster-recovery#if-the-kubernetes-cluster-is-lost-too';
const NEW_CA = /restart clients that read ca\.crt only once/;
const RESTORED_SINCE = /restored after its last secondary backup/;

scenario(
  'recover from the second destination after losing the first and the namespace',
  { all: ['helm', 'pulumi'] },
  async (db) => {
    const { namespace } = db;
    const nearby = await startStore(db, 'nearby');
    const offsite = await startStore(db, 'offsite', 'eu-north-1');
    await createSecrets(db, nearby, offsite);
    const { backup = {} } = settingsOn('secondary-backups', nearby, offsite);
    await db.install({ backup: { ...backup, secondary: undefined } });
    await db.change({ backup }, { keepsPods: true });
    await db.step('back up to both', { keepsPods: true }, async () => {
      await untilArchived(db);
      await db.plugin('backup');
      await db.plugin('backup', '--secondary');
    });

    await db.step('stop the first store', { keepsPods: true }, async () => {
      await nearby.stop();
      await assert.rejects(db.plugin('backup'));
      await db.plugin('backup', '--secondary');
      assert.notEqual((await backupStatus(db, 'status')).lastError, '');
      assert.equal((await backupStatus(db, 'secondary')).lastError, '');
      assert.match(
        await db.report('status'),
        /backup +verified: .*nearby.*\n +the last run failed: .*\n +secondary +verified: .* 2 in .*offsite.*\n +archive /,
      );
    });

    await restoreAndUndo(db);

    const last = await lastSecondary(db);
    const keys = await keysOf(db, last.revision, { revision: last.revision });
    assert.equal(keys.length, last.keys);
    assertCompressedAndEncrypted(join(namespace.directory, 'offsite'), last);
    await db.step('lose the namespace, and recover', { disruption: 'outage' }, async () => {
      const ca = db.secret.entry('ca.crt');
      rmSync(join(namespace.directory, 'nearby'), { recursive: true });
      await namespace.provision();
      const seen = Math.max(...db.acknowledged);
      await followRecoveryPage(db, offsite, last);
      await until('the new CA', () => db.secret.entry('ca.crt') !== ca);
      await db.restartClients();
      db.expectRestored({ from: last.revision, to: seen });
      assert.ok((await db.members.revision()) > seen, 'revisions repeat');
    });
    assert.deepEqual(await keysOf(db, last.revision), keys);
  },
);

scenario('wait for backups that only the second destination has', { all: ['helm'] }, async (db) => {
  const { namespace } = db;
  const nearby = await startStore(db, 'nearby');
  const offsite = await startStore(db, 'offsite', 'eu-north-1');
  await createSecrets(db, nearby, offsite);
  const { backup = {} } = settingsOn('secondary-backups', nearby, offsite);
  // Without the archive, the first destination stays empty.
  await db.install({ backup: { ...backup, continuous: false } });
  await db.plugin('backup', '--secondary');
  const last = await lastSecondary(db);
  await db.step('lose the cluster, and restore', { disruption: 'outage' }, async () => {
    await loseVolumes(db, ALL_MEMBERS);
    const seen = Math.max(...db.acknowledged);
    await namespace.run('delete', 'configmap', 'binnacle-cluster');
    await namespace.untilEvent('BackupsFound', 'kubectl binnacle restore --secondary');
    await db.plugin('restore', '--secondary', '--yes');
    db.expectRestored({ from: last.revision, to: seen });
  });
});

async function startStore(db: Store, bucket: string, region?: string): Promise<S3Server> {
  const directory = join(db.namespace.directory, bucket);
  const store = await startS3(directory, await hostAddress(), bucket, region);
  db.defer(() => store.stop());
  return store;
}

/** Also writes the copies that the manual tells its reader to keep. */
async function createSecrets({ namespace }: Store, nearby: S3Server, offsite: S3Server) {
  const key = randomBytes(32).toString('hex');
  const lines = Object.entries(offsite.credentials).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(join(namespace.directory, 'offsite.env'), lines.join(''));
  writeFileSync(join(namespace.directory, 'offsite.key'), key);
  await namespace.add('Secret', 'nearby', { stringData: nearby.credentials });
  await namespace.add('Secret', 'offsite', { stringData: offsite.credentials });
  await namespace.add('Secret', 'offsite-key', { stringData: { key } });
}

/** The YAML block of a page, with the endpoints of these stores. */
function settingsOn(page: string, ...stores: S3Server[]): Config {
  const [block] = blocksOf(`docs/tasks/${page}.md`, 'yaml');
  const endpoints = stores.map(({ bucket, endpoint }): [string, string] => [
    `bucket: ${bucket},`,
    `bucket: ${bucket}, endpoint: '${endpoint}',`,
  ]);
  return parse(withValues(block!.text, Object.fromEntries(endpoints))) as Config;
}

const lastSecondary = async (db: Store): Promise<Backup> =>
  (await backupStatus(db, 'secondary')).lastVerified;

/** Ends with a secondary backup of the resulting cluster. */
async function restoreAndUndo(db: Store): Promise<void> {
  const { name, revision } = await lastSecondary(db);
  await db.step('restore from the second', { disruption: 'restart' }, async () => {
    const output = await db.follow('restore-data#restore-from-the-second-destination');
    assert.match(output, new RegExp(`Restored ${name}.*\n.*Take a secondary backup now`));
    db.expectRestored({ from: revision, to: revision + REVISION_BUMP });
  });
  await db.step('undo that', { disruption: 'restart' }, async () => {
    const from = Math.max(...db.acknowledged.filter((each) => each < REVISION_BUMP));
    const before = await db.members.revision();
    await db.plugin('restore', '--undo', '--secondary', '--yes');
    db.expectRestored({ from, to: before + REVISION_BUMP });
  });
  await until('the warning', async () => assert.match(await db.report('doctor'), RESTORED_SINCE));
  await db.plugin('backup', '--secondary');
  await until('the end of the warning', async () => {
    const report = await db.report('doctor');
    assert.match(report, /the last backup failed/);
    assert.doesNotMatch(report, RESTORED_SINCE);
  });
}

/** Every key that was last written at or before the revision. */
async function keysOf(db: Store, lastRevision: number, options: { revision?: number } = {}) {
  const { kvs } = await db.members.call((client) => client.range('', { prefix: true, ...options }));
  return kvs
    .filter(({ modRevision }) => modRevision <= lastRevision)
    .map((kv) => [kv.keyText(), kv.text(), kv.createRevision, kv.modRevision, kv.version]);
}

function assertCompressedAndEncrypted(directory: string, { name }: Backup): void {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const manifest = files.find((path) => path.endsWith(`${name}.json`))!;
  const text = readFileSync(join(directory, manifest), 'utf8');
  assert.match(text, /zstd/);
  assert.match(text, /aes-256-gcm/i);
}

async function followRecoveryPage(db: Store, offsite: S3Server, last: Backup): Promise<void> {
  if (db.installer instanceof Pulumi) await replaceContext(db);
  await db.follow(RECOVERY);
  db.config = { ...db.config, backup: {} };
  await db.configure(settingsOn('disaster-recovery', offsite));
  assert.match(await deploy(db), NEW_CA);
  const checked = await db.follow(`${RECOVERY}/4`);
  assert.match(checked, new RegExp(`Restored ${last.name}`));
  assert.match(checked, NEW_CA);
}

async function deploy(db: Store): Promise<string> {
  if (!(db.installer instanceof Pulumi))
    return db.follow(`${RECOVERY}/3`, {
      ' helm/binnacle': ` ${join(repositoryDirectory, 'helm/binnacle')}`,
      'helm upgrade': `${oracle('helm')} upgrade`,
      'values.yaml': 'values.json',
    });
  const options = { env: { PULUMI_SKIP_CONFIRMATIONS: 'true' } };
  const output = await db.installer.shell(commandsOf(LOST_CLUSTER), options);
  // Without the variable, a refresh fails if the state still has an object of the lost cluster.
  await db.installer.shell(commandsOf(`${RECOVERY}/2`), options);
  return output;
}

/**
 * To Pulumi, the Kubernetes cluster is lost: the context in its state has a dead address, and the
 * user's current context is a new one.
 */
async function replaceContext({ namespace }: Store): Promise<void> {
  const config = (...args: string[]) => namespace.asUser('kubectl', ['config', ...args]);
  const old = (await config('current-context')).trim();
  const [deadPort] = await freePorts(1);
  await config('rename-context', old, 'recovery');
  await config('set-cluster', 'lost', `--server=https://127.0.0.1:${deadPort}`);
  await config('set-context', old, '--cluster=lost', `--user=${old}`);
}
