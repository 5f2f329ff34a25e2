// The leader follows placement.leaderZones, without a restart or a failed request.
import assert from 'node:assert/strict';
import { WORKERS } from '../cluster/kind.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';

scenario('move the leader to another zone', { all: ['helm', 'pulumi'] }, async (db) => {
  const { members } = db;
  const leaderWorker = async () => WORKERS.indexOf((await members.leader()).spec.nodeName);
  await db.install({
    placement: {
      topologyKey: 'topology.kubernetes.io/zone',
      whenUnsatisfiable: 'DoNotSchedule',
      leaderZones: ['zone-9'],
    },
  });
  assert.match(await db.report('doctor'), /zones: zone-1, zone-2, zone-3/);

  const processes = await members.processes();
  const target = ((await leaderWorker()) + 1) % WORKERS.length;
  await db.change({ placement: { leaderZones: [`zone-${target + 1}`] } });
  await db.step('wait for the preferred leader', {}, () =>
    until('the preferred leader', async () => (await leaderWorker()) === target),
  );
  assert.deepEqual(await members.processes(), processes);
  assert.doesNotMatch(await db.report('doctor'), /leaderZones/);
});
