// The admission policy of the security page denies what members do not need, and lets a rolling
// update finish.
import assert from 'node:assert/strict';
import { until } from '../../e2e/commands.ts';
import { blocksOf } from '../../support/manual.ts';
import type { OnKubernetes } from './site.ts';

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

export const admission: OnKubernetes = {
  title: 'limit what members can change',
  blocks: {},
  async run(reader, db) {
    await db.install();
    // Otherwise that policy would deny one of the patches first.
    await db.namespace.requireLabel(false);
    const account = `${db.namespace.namespace}:binnacle`;
    const patch = (object: string, change: object) =>
      db.namespace.run(
        'patch',
        object,
        `--as=system:serviceaccount:${account}`,
        '--dry-run=server',
        '-p',
        JSON.stringify(change),
      );
    const gate = await db.namespace.run(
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
    reader.defer(async () => void (await db.namespace.try(['delete', '-f', '-'], policy)));
    assert.equal((await db.namespace.try(['apply', '-f', '-'], policy)).stderr, '');
    await until('the policy', () => assert.rejects(patch(gate, OTHER_ACCOUNT)));
    for (const object of objects)
      for (const change of DENIED)
        await assert.rejects(patch(object, change), /Binnacle members may/);

    await db.change({ podAnnotations: { changed: 'yes' } });
    await until('the members to release their fields', async () => {
      const managers = await db.namespace.field(
        'statefulset/binnacle',
        '.metadata.managedFields[*].manager',
      );
      assert.match(managers, /helm/);
      assert.doesNotMatch(managers, /binnacle/);
    });
    assert.equal(
      await db.namespace.field(
        'validatingadmissionpolicy/binnacle-members',
        '.status.typeChecking',
      ),
      '{}',
    );
  },
};
