// What the tools and the status say after a mistake.
import assert from 'node:assert/strict';
import { isReady } from '../cluster/kubectl.ts';
import { until } from '../commands.ts';
import { expectedFailure, scenario } from '../scenario.ts';
import { rotateCa } from '../store/operations.ts';

scenario('raise a CA generation that was used before', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1 });
  await rotateCa(db);
  const rotated = db.secret.tls;
  await db.change({ tls: { caGeneration: 1 } });
  await db.change({ tls: { caGeneration: 2 } });
  assert.deepEqual(db.secret.tls, rotated, 'a roll-forward must not rotate');
  const status = await db.report('status');
  await expectedFailure('the status does not say that the generation was used', () =>
    assert.match(status, /caGeneration/),
  );
});

scenario('delete the Secret of the CA by accident', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1, tls: { oldCaIdleMinutes: undefined } });
  const { ca } = db.secret.tls;
  await db.namespace.run('delete', 'secret/binnacle-ca', '--wait=false');
  await db.namespace.runCronJob('binnacle-reconcile');
  await expectedFailure('the CA is retired although a client uses it', () =>
    assert.ok(db.secret.tls.ca.includes(ca)),
  );
});

scenario('mistype the image of a single member', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1 });
  await db.installer.upgrade('--set=image.tag=missing');
  await until('the outage', async () => !(await db.members.pods()).some(isReady));
  await db.namespace.untilEvent('BackOff', 'missing');
  const status = await db.report('status');
  await expectedFailure('the status says "applied" while the store is down', () =>
    assert.doesNotMatch(status, /config +applied/),
  );
  await db.change({}, { disruption: 'outage' });
});
