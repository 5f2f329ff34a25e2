// The recovery page on a cluster that archives to S3.
import assert from 'node:assert/strict';
import { hostAddress } from '../../e2e/cluster/kind.ts';
import { archiveConfig, createBackupSecret, startS3 } from '../../e2e/cluster/s3.ts';
import { until } from '../../e2e/commands.ts';
import { EXAMPLE_TIME } from '../../support/manual.ts';
import type { Reader, Scenario } from '../reader.ts';
import { Namespace } from './site.ts';

const KEYS = ['/config/flags', '/later'];

async function archivedCluster(reader: Reader, name: string, members: number) {
  const s3 = await startS3(reader.directory, await hostAddress());
  reader.defer(() => s3.stop());
  const db = await Namespace.enter(reader, name);
  await createBackupSecret(db, s3);
  await Namespace.install(reader, { members, backup: archiveConfig(s3) });
  await db.untilVoters(members);
  await db.binnacle('ctl', 'put', '/config/flags', 'on');
  return { db, s3 };
}

/** Returns a time that restores every earlier write. */
async function untilArchived(db: Namespace): Promise<string> {
  const afterMs = Date.now() + 1_000;
  let time = '';
  await until('the archive', async () => {
    await db.binnacle('ctl', 'put', 'heartbeat', 'now');
    const status = await db.run(
      'exec',
      'deployment/binnacle-archive',
      '--',
      'binnacle',
      'archive',
      '--status',
    );
    time = /restorable until (\S+)/.exec(status)?.[1] ?? '';
    assert.ok(Date.parse(time) > afterMs, status);
  });
  return time;
}

async function loseVolumes(db: Namespace, ordinals: readonly number[]): Promise<void> {
  const pods = ordinals.map((ordinal) => `binnacle-${ordinal}`);
  // Stopped together, so that none is replaced while another still votes.
  await db.run('scale', 'statefulset/binnacle', '--replicas=0');
  await db.run('delete', 'pvc', ...pods.map((pod) => `data-${pod}`));
  await db.run('scale', 'statefulset/binnacle', '--replicas=3');
}

export const mistakes: Scenario = {
  title: 'restore after a mistake, with the plugin and with plain kubectl',
  programs: ['versitygw'],
  blocks: {
    'backup-and-restore': ['on-kubernetes'],
    'disaster-recovery': [
      'select-a-point',
      'restore-only-some-keys',
      'restore-the-whole-cluster',
      'undo-a-restore',
      'restore-with-plain-kubectl',
    ],
  },
  async run(reader) {
    const { db } = await archivedCluster(reader, 'mistakes', 1);
    // As the page says: with `kubectl binnacle`, and without the destination and --in-place.
    const withPlugin = (anchor: string) =>
      reader.type(
        reader
          .take(anchor)
          .replaceAll(/^(?=binnacle )/gm, 'kubectl ')
          .replaceAll(/( --from)? backups| --in-place/g, ''),
      );
    await untilArchived(db);
    assert.match(await reader.follow('on-kubernetes'), /Verified timeline/);
    reader.values[EXAMPLE_TIME] = await untilArchived(db);
    await db.binnacle('ctl', 'del', '/config/flags');
    await db.binnacle('ctl', 'put', '/later', 'kept');
    await untilArchived(db);
    assert.match(await withPlugin('select-a-point'), /delete .*\/config\/flags/);
    const printed = await withPlugin('restore-only-some-keys');
    assert.equal(printed.match(/Restore selected keys/g)?.length, 1, printed);
    await db.untilKeys(KEYS);

    await withPlugin('restore-the-whole-cluster');
    await db.untilKeys(['/config/flags']);
    await untilArchived(db);
    await withPlugin('undo-a-restore');
    await db.untilKeys(KEYS);
    await untilArchived(db);
    assert.match(await reader.follow('restore-with-plain-kubectl'), /Restored revision/);
    await db.untilKeys(['/config/flags']);
  },
};

export const lostVolumes: Scenario = {
  title: 'lose one, two and all volumes, and clone the cluster',
  programs: ['versitygw'],
  blocks: {
    'disaster-recovery': [
      'replace-a-member',
      'recover-from-quorum-loss',
      'restore-after-all-volumes-are-lost/2',
      'clone-a-cluster/2',
    ],
  },
  async run(reader) {
    const { db, s3 } = await archivedCluster(reader, 'lost', 3);
    const before = await db.field('pvc/data-binnacle-1', '.metadata.uid');
    await reader.follow('replace-a-member');
    await db.untilVoters(3);
    assert.notEqual(await db.field('pvc/data-binnacle-1', '.metadata.uid'), before);

    await loseVolumes(db, [1, 2]);
    // Without a terminal, it stops at the prompt.
    await until('the pods', () => assert.rejects(db.binnacle('recover'), /add --yes/));
    assert.match(await reader.follow('recover-from-quorum-loss'), /Recovery requested/);
    await db.untilVoters(3);
    await db.binnacle('ctl', 'put', '/later', 'kept');
    await db.untilKeys(KEYS);

    await untilArchived(db);
    await loseVolumes(db, [0, 1, 2]);
    const events = reader.start('restore-after-all-volumes-are-lost/2');
    await until('the Event', async () =>
      assert.match(events.log, /Bootstrapped.*Restored revision/),
    );
    await db.untilKeys(KEYS);

    await untilArchived(db);
    const staging = await Namespace.create(reader, 'staging');
    await createBackupSecret(staging, s3);
    Object.assign(reader.values, { staging: staging.namespace, 'prod/': `${db.namespace}/` });
    await reader.follow('clone-a-cluster/2');
    await staging.untilKeys(KEYS);
  },
};
