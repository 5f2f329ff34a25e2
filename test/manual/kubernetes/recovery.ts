// The recovery page on a cluster that archives to S3.
import assert from 'node:assert/strict';
import { createBackupSecret } from '../../e2e/cluster/s3.ts';
import { until } from '../../e2e/commands.ts';
import { loseVolumes } from '../../e2e/store/faults.ts';
import { archiveInS3, secondStore, untilArchived } from '../../e2e/store/operations.ts';
import type { Store } from '../../e2e/store/store.ts';
import { EXAMPLE_TIME } from '../../support/manual.ts';
import { assertKeys, restoreWith, type OnKubernetes } from './site.ts';

const KEYS = ['/config/flags', '/later'];

/** A timeline is restorable only once it has a base backup. */
async function untilRestorable(db: Store): Promise<string> {
  const time = await untilArchived(db);
  const status = ['deployment/binnacle-archive', '--', 'binnacle', 'archive', '--status'];
  await until('the base backup', async () =>
    assert.match(await db.namespace.run('exec', ...status), /restorable until/),
  );
  return time;
}

async function installWithArchive(db: Store) {
  const { s3, backup } = await archiveInS3(db);
  await db.install({ members: 1, backup });
  await db.exec('ctl', 'put', '/config/flags', 'on');
  await untilRestorable(db);
  return s3;
}

export const mistakes: OnKubernetes = {
  title: 'restore after a mistake, with the plugin and with plain kubectl',
  blocks: {
    'backup-and-restore': ['on-kubernetes'],
    'restore-data': [
      'select-a-point',
      'restore-only-some-keys',
      'restore-the-whole-cluster',
      'undo-a-restore',
      'restore-with-plain-kubectl',
    ],
  },
  async run(reader, db) {
    await installWithArchive(db);
    // As the page says: with `kubectl binnacle`, and without the destination and --in-place.
    const withPlugin = (anchor: string) =>
      reader.type(
        reader
          .take(anchor)
          .replaceAll(/^(?=binnacle )/gm, 'kubectl ')
          .replaceAll(/( --from)? backups| --in-place/g, ''),
      );
    assert.match(await reader.follow('on-kubernetes'), /Verified timeline/);
    reader.values[EXAMPLE_TIME] = await untilArchived(db);
    await db.exec('ctl', 'del', '/config/flags');
    await db.exec('ctl', 'put', '/later', 'kept');
    await untilArchived(db);
    assert.match(await withPlugin('select-a-point'), /delete .*\/config\/flags/);
    const printed = await withPlugin('restore-only-some-keys');
    assert.equal(printed.match(/Restore selected keys/g)?.length, 1, printed);
    await db.step('restore some keys', {}, () => assertKeys(db, KEYS));

    await restoreWith(db, () => withPlugin('restore-the-whole-cluster'));
    await assertKeys(db, ['/config/flags']);
    await untilRestorable(db);
    const discarded = db.acknowledged.filter((each) => db.oldClient.ledger.isRolledBack(each));
    await restoreWith(db, () => withPlugin('undo-a-restore'), Math.max(...discarded));
    await assertKeys(db, KEYS);
    await untilRestorable(db);
    await restoreWith(db, () => reader.follow('restore-with-plain-kubectl'));
    await assertKeys(db, ['/config/flags']);
  },
};

export const lostVolumes: OnKubernetes = {
  title: 'lose all volumes, set bootstrap.from, and clone the cluster',
  blocks: {
    'disaster-recovery': ['restore-after-all-volumes-are-lost/2'],
    'clone-a-cluster': ['clone-a-cluster/2'],
  },
  async run(reader, db) {
    const s3 = await installWithArchive(db);
    await db.step('lose the volume', { disruption: 'outage' }, async () => {
      await loseVolumes(db, ['binnacle-0']);
      const to = Math.max(...db.acknowledged);
      const events = reader.start('restore-after-all-volumes-are-lost/2');
      await until('the Event', () => {
        const [, from] =
          /Bootstrapped.*Restored revision (\d+)/.exec(events.log) ?? assert.fail(events.log);
        db.expectRestored({ from: Number(from), to });
      });
    });
    await db.exec('ctl', 'put', '/later', 'kept');
    await untilRestorable(db);

    const staging = await secondStore(db);
    await createBackupSecret(staging.namespace, s3);
    reader.env['KUBECONFIG'] = staging.namespace.env.KUBECONFIG;
    reader.values['staging'] = staging.namespace.namespace;
    reader.values['prod/'] = `${db.namespace.namespace}/`;
    await db.step('clone', { keepsPods: true }, async () => {
      await reader.follow('clone-a-cluster/2');
      await until('the clone', () => assertKeys(staging, KEYS));
    });
    await db.configure({ bootstrap: { from: { destination: { kind: 'backup' } } } });
  },
};
