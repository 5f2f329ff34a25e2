// What the tools and the status say after a mistake.
import assert from 'node:assert/strict';
import { isReady, MEMBERS } from '../cluster/kubectl.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { loseVolumes } from '../store/faults.ts';
import { begin, rotateCa } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const untilReported = (db: Store, command: 'status' | 'doctor', text: RegExp) =>
  until(command, async () => assert.match(await db.report(command), text));

scenario('raise a CA generation that was used before', { all: ['helm', 'pulumi'] }, async (db) => {
  const notice = /tls.caGeneration 2 was already used.*set it to 3/;
  await db.install({ members: 1 });
  await rotateCa(db);
  assert.match(db.output, /is a routine rotation/);
  assert.doesNotMatch(db.output, notice);
  const rotated = db.secret.tls;
  for (const caGeneration of [1, 2]) {
    await db.change({ tls: { caGeneration } });
    for (const text of [db.output, await db.report('status')]) assert.match(text, notice);
    assert.doesNotMatch(db.output, /caGeneration=2/);
  }
  assert.deepEqual(db.secret.tls, rotated, 'a roll-forward must not rotate');
});

scenario('delete the Secret of the CA by accident', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1 });
  await db.step('delete it', { keepsPods: true }, async () => {
    await db.namespace.run('delete', 'secret/binnacle-ca', '--wait=false');
    await untilReported(db, 'status', /for 25 hours[^]*still uses a certificate of the old CA/);
  });
});

scenario('mistype the image of a single member', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1 });
  await db.installer.upgrade('--set=image.tag=missing');
  await until('the outage', async () => !(await db.members.pods()).some(isReady));
  assert.doesNotMatch(await db.report('status'), /config +applied/);
  assert.doesNotMatch(
    await db.namespace.field('configmap/binnacle-status', '.data'),
    /1 of 1 healthy/,
  );
  await db.change({}, { disruption: 'outage' });
});

scenario('resume with fewer members, and lose two volumes', { all: ['helm'] }, async (db) => {
  await db.install();
  await begin(db, { stopped: true });
  await db.namespace.wait('delete', 'pods', MEMBERS);
  await begin(db, { stopped: false, members: 1 });
  await untilReported(db, 'status', /no quorum.*set it back to 3/);
  await db.change({ members: 3 }, { disruption: 'outage' });

  await loseVolumes(db, ['binnacle-0', 'binnacle-1']);
  await untilReported(db, 'doctor', /run\s+`.*binnacle\s+recover`/);
  for (const pod of ['binnacle-0', 'binnacle-2'])
    await until(`the advice in ${pod}`, async () => {
      const { stdout } = await db.namespace.try(['exec', pod, '--', 'binnacle', 'doctor']);
      assert.match(stdout, /`binnacle\s+recover`/);
    });
});
