// What operators and destinations do to an archive. After each step, the archiver is running and
// has had its five minutes.
import { expect } from 'vitest';
import { sealingKey } from '../../../../node/src/operations/backup/encryption.ts';
import {
  coverageOf,
  isBackupError,
  loadArchive,
} from '../../../../node/src/operations/backup/index.ts';
import { verifyTimeline } from '../../../../node/src/operations/recovery/index.ts';
import { ArchiveReportRequest } from '../../../../node/src/foundation/wire/gen/archive.ts';
import { checkStatus, listedTimelines, pointFor } from './invariants.ts';
import { DAY_MS, type Site } from './site.ts';

const NOTICE_MS = 5 * 60_000;
const SETTLE_MS = 10_000;

/** Mostly one that the latest point needs. */
function randomObject({ bucket, random }: Site): string {
  const names = [...bucket.objects]
    .filter(([name]) => !name.startsWith('pause-') && !name.endsWith('.damaged'))
    .sort(([, a], [, b]) => a.modifiedAtMs - b.modifiedAtMs)
    .map(([name]) => name);
  const kind = random.pick(['.segment', '.merged', '.snapshot', 'Z-', 'timeline-']);
  const fitting = names.filter((name) => name.includes(kind));
  return random.pick((fitting.length > 0 ? fitting : names).slice(random.pick([-1, -3, 0])));
}

async function restoredCluster(site: Site) {
  const spans = coverageOf(await listedTimelines(site)).filter(
    ({ state }) => state === 'recoverable',
  );
  const { timeline, to } = site.random.pick(spans);
  return site.startCluster(await pointFor(site, { timeline, time: new Date(to) }));
}

function newKey({ random }: Site) {
  return sealingKey(Buffer.from(random.bytes(32)));
}

export async function passDays(site: Site): Promise<void> {
  await site.wait(SETTLE_MS);
  site.machine.jump(site.random.pick([0.1, 1, 3, 9]) * DAY_MS);
  await site.wait(6_000);
  await site.write(8);
  await site.wait(SETTLE_MS);
}

export const STEPS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  async 'the archiver is killed'(site) {
    site.archiver.kill();
    await site.write(4);
    if (site.random.onceIn(2)) site.production.releaseLog();
    site.archiver = site.startArchiver();
  },

  async 'archiving is paused'(site) {
    await site.archiver.stop();
    await site.production.link.report(ArchiveReportRequest.create());
    await site.write(4);
    await site.wait(site.random.pick([300, 20_000]));
    site.archiver = site.startArchiver();
  },

  async 'production is restored'(site) {
    await site.archiver.stop();
    site.promote(await restoredCluster(site));
  },

  async 'a copy archives during a rehearsal'(site) {
    const copy = await restoredCluster(site);
    const archiver = site.startArchiver(copy);
    for (let i = 0; i < 3; i++) {
      await site.write(3, copy);
      await site.write(2);
      await site.wait(2_000);
    }
    await archiver.stop();
    copy.archiving.stop();
  },

  async 'a base backup is taken now'(site) {
    const taken = site.newArchiver(site.production).takeBase();
    await site.write(4);
    const { name, archive } = await site.finish(taken);
    const point = await pointFor(site, { timeline: archive.timeline });
    expect(point.backup.name >= name).toBe(true);
  },

  async 'the key is rotated'(site) {
    const { key } = site;
    site.key = { ...newKey(site), previous: key ? [...(key.previous ?? []), key] : [] };
    await site.write(4);
  },

  async 'the old keys are lost'(site) {
    site.key = newKey(site);
    await site.wait(NOTICE_MS);
  },

  async 'an archiver starts without the key'(site) {
    if (site.key === undefined) return;
    const archiver = site.newArchiver(site.production, undefined, () => undefined);
    await expect(site.finish(archiver.run())).rejects.toMatchObject({ code: 'Key' });
  },

  async 'a lifecycle rule expires everything before a base backup'(site) {
    const { objects } = site.bucket;
    const id = site.production.archiving.status()?.timeline;
    const lastRange = async () =>
      (await listedTimelines(site)).find((one) => one.id === id)?.ranges.at(-1);
    const { bases } = (await listedTimelines(site)).find((one) => one.id === id)!;
    const { from, to } = (await lastRange())!;
    const { data, archive } = site.random.pick(
      bases.filter((one) => one.archive.end.index >= from.index),
    );
    const cutoffMs = objects.get(data.object)!.modifiedAtMs;
    for (const [name, { modifiedAtMs }] of objects)
      if (modifiedAtMs < cutoffMs) objects.delete(name);
    expect((await lastRange())?.to).toEqual(to);
    expect((await lastRange())?.from.index).toBeLessThanOrEqual(archive.end.index);
  },

  async 'an object is lost'(site) {
    const name = randomObject(site);
    site.note(`losing ${name}`);
    site.bucket.objects.delete(name);
    await site.wait(NOTICE_MS);
  },

  async 'an object is damaged'(site) {
    const name = randomObject(site);
    site.note(`damaging ${name}`);
    const { bytes } = site.bucket.objects.get(name)!;
    bytes[name.endsWith('.json') ? 0 : bytes.length >> 1]! ^= 1;
    await site.wait(NOTICE_MS);
    await checkStatus(site);
    // Damage that the latest point does not depend on is found by `backup verify --all`.
    const { backups } = await loadArchive(site.bucket);
    for (const timeline of await listedTimelines(site)) {
      await verifyTimeline(site.source, timeline, backups, 'all').catch((error: unknown) => {
        if (!isBackupError(error, 'Damaged')) throw error;
      });
    }
  },

  async 'the permission to delete changes'(site) {
    site.bucket.deniesDeletes = !site.bucket.deniesDeletes;
    await site.write(12);
  },

  async 'listings fail'(site) {
    site.bucket.listingsLeft = site.random.below(4);
    await expect(pointFor(site, {})).rejects.toMatchObject({ code: 'Destination' });
    await site.write(4);
    await site.wait(NOTICE_MS);
    expect(site.production.archiving.status()?.error).toContain('the listing failed');
    site.bucket.listingsLeft = Infinity;
    await site.wait(NOTICE_MS);
  },
};
