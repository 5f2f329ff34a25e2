// From etcd to Binnacle and back, with the members' settings in a configuration file.
import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { MixedCluster } from '../../integration/migration/mixed-cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { WAIT_MS, type Scenario } from '../reader.ts';
import { dataOf, put } from './members.ts';

function migrationFlags({ name, dataDir, clientUrl, peerUrl }: TestMember): string[] {
  const settings = {
    name,
    'data-dir': dataDir,
    'listen-client-urls': clientUrl,
    'advertise-client-urls': clientUrl,
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
  };
  writeFileSync(`${dataDir}.yaml`, JSON.stringify(settings));
  return [`--config-file=${dataDir}.yaml`, '--keep-cluster-version', '--forbid-bootstrap'];
}

export const migration = (version: '3.5' | '3.6'): Scenario => ({
  title: `migrate from etcd ${version}, finalize, and migrate back`,
  programs: ['etcdctl', version === '3.5' ? 'etcd-3.5' : 'etcd-last-release'],
  blocks: {
    'migrate-from-etcd': [
      'migrate-from-etcd',
      'replace-one-member-at-a-time',
      'finalize-the-migration',
      'migrate-back-to-etcd',
    ],
  },
  async run(reader) {
    const mixed = reader.use(await MixedCluster.start([version, version, version]));
    const { cluster } = mixed;
    const first = cluster.member(0);
    reader.env['ETCDCTL_ENDPOINTS'] = first.clientUrl;
    await mixed.untilVersion(version);
    await put(cluster, '/from', 'etcd');
    await reader.follow('migrate-from-etcd');

    await first.stop();
    renameSync(first.dataDir, `${first.dataDir}-unmounted`);
    await mixed.switchTo(0, 'binnacle', migrationFlags(first));
    await eventually('the member without data to exit', () => !first.isRunning);
    assert.match(
      readFileSync(first.logFile, 'utf8'),
      /ignoring etcd flags.*--name[^]*not bootstrapping an empty cluster/,
    );
    await reader.type(
      `rm -rf '${first.dataDir}' && mv '${first.dataDir}-unmounted' '${first.dataDir}'`,
    );

    for (const [index, member] of cluster.members.entries()) {
      await mixed.replace(index, 'binnacle', migrationFlags(member));
      await reader.follow('replace-one-member-at-a-time');
    }
    assert.match(await reader.follow('finalize-the-migration'), /reversible[^]*3\.7, finalized/);
    await put(cluster, '/then', 'binnacle');

    const [enable = '', status = '', ...rest] = reader.take('migrate-back-to-etcd').split('\n');
    for (const target of new Set(['3.6', version])) {
      await reader.type(enable.replace('3.6', target));
      const stored = target === '3.5' ? /3\.7\.[1-9]\d* . +[|│]/g : /3\.7\.[1-9]\d* . +3\.6\.0/g;
      const isDone = async () => (await reader.type(status)).match(stored)?.length === 3;
      await eventually(`storage version ${target}`, isDone, WAIT_MS);
      await reader.type(rest.join('\n'));
    }
    await mixed.replaceAll(version);
    assert.deepEqual(await dataOf(cluster), { '/from': 'etcd', '/then': 'binnacle' });
  },
});
