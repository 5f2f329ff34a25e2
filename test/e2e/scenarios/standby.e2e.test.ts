// A standby in another namespace: planned moves, a forced promotion, and its maintenance.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { print, until } from '../commands.ts';
import { HELM_WAIT } from '../installers/helm.ts';
import { scenario } from '../scenario.ts';
import { assertVolumes, backupStatus, createClass, untilArchived } from '../store/operations.ts';
import {
  deploy,
  following,
  nameOf,
  shareCas,
  tokenOf,
  untilFollows,
  untilStatus,
  withStandby,
} from '../store/sites.ts';
import type { Store } from '../store/store.ts';
import { TwoSiteClient } from '../store/two-site-client.ts';

const TARGET_PAUSE_MS = 45_000;

/** With `step down first`, writes pause during both deployments. */
async function move(
  client: TwoSiteClient,
  [from, to]: readonly [Store, Store],
  order: 'step down first' | 'promote first',
): Promise<void> {
  const processes = await to.members.processes();
  const stepDownFor = await tokenOf(to);
  const steps = [
    () => deploy(from, { standby: { promote: 'none', stepDownFor } }),
    () => deploy(to, { standby: { promote: 'planned', stepDownFor: '' } }),
  ];
  client.takePauseMs();
  for (const step of order === 'step down first' ? steps : steps.toReversed()) await step();
  await until('the promoted cluster', () => to.members.assertVoters(to.config.members ?? 3));
  await client.assertWrites(to);
  await client.assertUninterrupted(to);
  const pause = `writes paused for ${client.takePauseMs()} ms (target: ${TARGET_PAUSE_MS} ms)`;
  print(`  ok   move to ${nameOf(to)}, ${order}: ${pause}`);
  assert.deepEqual(await to.members.processes(), processes);
  assert.match(await to.plugin('status'), /promoted +planned promotion/);
  await assert.rejects(from.members.call((one) => one.put('late', ''), { timeoutMs: 2_000 }));
}

/** The Job must succeed, as it does on its schedule. */
async function assertBackupSkipped({ namespace }: Store, reason: RegExp): Promise<void> {
  await namespace.run('create', 'job', 'skipped', '--from=cronjob/binnacle-backup');
  await namespace.wait('condition=Complete', 'job/skipped');
  assert.match(await namespace.run('logs', 'job/skipped'), reason);
  await namespace.run('delete', 'job/skipped');
}

scenario('move to a standby', { all: ['helm'] }, (east) =>
  withStandby(east, async (west) => {
    await using client = await new TwoSiteClient(east, west).start();
    await move(client, [east, west], 'step down first');
    assert.match(await east.report('status'), /role +stepped down/);
  }),
);

scenario('move to a standby, follow it, and move back', { all: ['helm'] }, (east) =>
  withStandby(east, async (west) => {
    await using client = await new TwoSiteClient(east, west).start();
    await move(client, [east, west], 'promote first');
    await assertBackupSkipped(east, /no backup was taken: .*stepped down/);
    assert.match(await east.report('doctor'), /has stepped down/);

    // Revision 2 is from before the move. Neither site may return to its earlier role.
    await west.installer.run('rollback', 'binnacle', '2', ...HELM_WAIT);
    await east.installer.run('rollback', 'binnacle', '2', ...HELM_WAIT);
    await client.assertWrites(west);
    assert.match(await east.report('status'), /role +stepped down/);

    await deploy(east, { standby: { ...following(west), stepDownFor: '' } });
    await untilFollows(east, west);
    await move(client, [west, east], 'step down first');
    await untilFollows(west, east);
    await east.plugin('backup');
    assert.equal((await backupStatus(east, 'status')).lastError, '');
  }),
);

scenario('move between two sites that name each other', { all: ['pulumi'] }, (east) =>
  withStandby(east, async (west) => {
    await using client = await new TwoSiteClient(east, west).start();
    await east.change({ standby: following(west) });
    await move(client, [east, west], 'step down first');
    await untilFollows(east, west);
    await east.namespace.untilEvent('BecameStandby');
    await move(client, [west, east], 'promote first');
    await untilFollows(west, east);
  }),
);

scenario('force a promotion, and roll it back', { all: ['helm'] }, (east) =>
  withStandby(east, async (west) => {
    await using client = await new TwoSiteClient(east, west).start();
    // Members resume with the template that they had, so the source must be set beforehand.
    await east.change({ standby: following(west) });
    const archived = await east.members.revision();
    await untilArchived(east);
    await deploy(east, { stopped: true });
    await until('the stopped members', async () => (await east.members.pods()).length === 0);
    const seen = Math.max(...client.ledger.writes.map(({ revision }) => revision));
    await deploy(west, { standby: { promote: 'forced' } });
    await untilStatus(west, /promoted +forced promotion: .* complete up to/);
    const kept = Number(/\(revision (\d+) of/.exec(await west.report('status'))?.[1]);
    assert.ok(kept >= archived, `promoted at revision ${kept}, but ${archived} was archived`);
    client.ledger.rollBack({ from: kept, to: seen });
    await client.assertWrites(west);
    await client.assertWatchCompacted();

    // The former primary returns, and must learn of the promotion before it accepts a write.
    await deploy(east, { stopped: false });
    await untilFollows(east, west);
    await client.assertWrites(west);

    await deploy(east, { standby: { promote: 'planned' } });
    await deploy(west, { standby: { promote: 'none', stepDownFor: await tokenOf(east) } });
    await untilFollows(west, east);
    // Revision 3 has promote: forced, which must not make a second primary.
    await west.installer.run('rollback', 'binnacle', '3', ...HELM_WAIT);
    await untilStatus(west, /role +standby/);
    await client.assertWrites(east);
    await assert.rejects(west.members.call((one) => one.put('late', ''), { timeoutMs: 15_000 }));
    await deploy(west, { standby: { stepDownFor: '' } });
    await untilFollows(west, east);
  }),
);

scenario('maintain a standby', { all: ['helm'] }, (east) =>
  withStandby(east, async (west) => {
    await assertBackupSkipped(west, /no backup was taken: .*standby/);

    const processes = await west.members.processes();
    const oldCa = new X509Certificate(west.secret.entry('ca.crt'));
    await deploy(west, { tls: { caGeneration: 2, oldCaIdleMinutes: 0 } });
    await untilStatus(west, /waiting until ConfigMap \S+ lists the new CA/);
    await shareCas(east, west);
    await until('certificates of the new CA', async () =>
      (await west.members.certificates()).every((one) => !one.verify(oldCa.publicKey)),
    );
    assert.deepEqual(await west.members.processes(), processes);

    await deploy(west, { podAnnotations: { restarted: 'once' } });
    await createClass('standby');
    await deploy(west, { storage: { class: 'standby', generation: 2 } });
    await untilStatus(west, /config +applied/);
    await assertVolumes(west);
    await untilFollows(west, east);

    await using client = await new TwoSiteClient(east, west).start();
    await move(client, [east, west], 'promote first');
  }),
);
