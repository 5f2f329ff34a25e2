// The admission policy of the security page denies what members do not need, and lets a rolling update finish.
import assert from 'node:assert/strict';
import { until } from '../../e2e/commands.ts';
import { blocksOf } from '../../support/manual.ts';
import type { Scenario } from '../reader.ts';
import { Namespace } from './site.ts';

const OTHER_ACCOUNT = { spec: { template: { spec: { serviceAccountName: 'binnacle-backup' } } } };
const DENIED = [
  OTHER_ACCOUNT,
  {
    spec: {
      template: { spec: { volumes: [{ name: 'ca', secret: { secretName: 'binnacle-ca' } }] } },
    },
  },
  { spec: { replicas: 2 } },
  { metadata: { labels: null } },
  { metadata: { annotations: { added: 'value' } } },
  { metadata: { annotations: { 'meta.helm.sh/release-name': null } } },
  { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'gone', uid: '1' }] } },
];

export const admission: Scenario = {
  title: 'limit what members can change',
  blocks: {},
  async run(reader) {
    const db = await Namespace.enter(reader, 'admission');
    await Namespace.install(reader, {});
    const account = `${db.namespace}:binnacle`;
    const patch = (object: string, change: object) =>
      db.run(
        'patch',
        object,
        `--as=system:serviceaccount:${account}`,
        '--dry-run=server',
        '-p',
        JSON.stringify(change),
      );
    const gate = await db.run(
      'get',
      'deployment',
      '-o',
      'name',
      '-l',
      'app.kubernetes.io/component=rollout',
    );
    const objects = ['statefulset/binnacle', gate];
    for (const object of objects) await patch(object, OTHER_ACCOUNT);

    const block = blocksOf('docs/tasks/security.md', 'yaml').find(
      ({ id }) => id === 'security#limit-what-members-can-change',
    );
    const policy = block!.text.replace('db:binnacle', account);
    reader.defer(async () => void (await db.try(['delete', '-f', '-'], policy)));
    assert.equal((await db.try(['apply', '-f', '-'], policy)).stderr, '');
    await until('the policy', () => assert.rejects(patch(gate, OTHER_ACCOUNT)));
    for (const object of objects)
      for (const change of DENIED)
        await assert.rejects(patch(object, change), /Binnacle members may/);

    await db.binnacle('ctl', 'put', '/kept', 'value');
    await Namespace.install(reader, { podAnnotations: { changed: 'yes' } });
    assert.equal(await db.field('statefulset/binnacle', '.status.updatedReplicas'), '3');
    await until('the members to release their fields', async () => {
      const managers = await db.field('statefulset/binnacle', '.metadata.managedFields[*].manager');
      assert.match(managers, /helm/);
      assert.doesNotMatch(managers, /binnacle/);
    });
    assert.equal(
      await db.field('validatingadmissionpolicy/binnacle-members', '.status.typeChecking'),
      '{}',
    );
    await db.untilKeys(['/kept']);
  },
};
