// What must be true after each step, once the sites have come to rest.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Violation, must, until } from './invariants.ts';
import { describe, isStateOf } from './model.ts';
import { applied, archived, followAdvice } from './operator.ts';
import type { Site } from './site.ts';
import { HEAD, WRITTEN, checkRejected, intrudersOf } from './traffic.ts';
import type { World } from './world.ts';

/** Most findings after a step clear automatically. */
const PATIENCE_MS = 15_000;
const ZSTD_MAGIC = Buffer.of(0x28, 0xb5, 0x2f, 0xfd);

export async function checkWorld(world: World): Promise<void> {
  for (const role of ['primary', 'standby', 'stepped down'] as const)
    for (const site of world.sites.filter((one) => one.role === role))
      await CHECKS[role](world, site);
}

const CHECKS = {
  async primary(world: World, site: Site) {
    const sinceMs = Date.now();
    await world.nextWrite(site);
    const [fork] = site.store.forks;
    const loss = fork && `${describe(fork.from)} to ${describe(fork.to)}`;
    must(fork === undefined, 'no loss', `without notice, ${site.name} went back from ${loss}`);
    await applied(site);
    if (site.settings.backup.continuous) await archived(site, sinceMs);
    await becomesHealthy(world, site);
    if (site.settings.backup.continuous) site.archivedSince ??= await world.nextWrite(site);
    await world.traffic.verify(site);
    try {
      await Promise.all(intrudersOf(site.store).map((one) => checkRejected(site, one)));
      checkEncrypted(site);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      world.report(error);
    }
  },

  standby: catchesUp,

  'stepped down': checkUnhealthy,
};

/** Call while it serves nobody. */
export async function checkUnhealthy(world: World, site: Site): Promise<void> {
  const { isOk, output } = await site.ask(['doctor']);
  const message = `doctor is content with ${site.name}, which serves nobody:\n${output}`;
  if (isOk) world.report(new Violation('status', message));
}

const logWait = (world: World, site: Site): void =>
  world.log(`until ${site.commandLine(['doctor'])} >/dev/null; do sleep 2; done`);

export async function becomesHealthy(world: World, site: Site): Promise<void> {
  logWait(world, site);
  let adviceMs = Date.now() + PATIENCE_MS;
  await until('status', `doctor to be content with ${site.name}`, async () => {
    const { isOk, output } = await site.ask(['doctor']);
    if (isOk) return undefined;
    if (Date.now() > adviceMs && (await followAdvice(world, site, output)))
      adviceMs = Date.now() + PATIENCE_MS;
    return output;
  });
}

/** Resolves when doctor is content, and shows what the primary has acknowledged so far. */
export async function catchesUp(world: World, site: Site): Promise<void> {
  logWait(world, site);
  const wanted = site.store.latest.acknowledged?.revision ?? 0;
  let adviceMs = Date.now() + PATIENCE_MS;
  await until('status', `${site.name} to have revision ${wanted}`, async () => {
    const { isOk, output } = await site.ask(['doctor']);
    const revisions = [...output.matchAll(/following .*?revision (\d+)/g)].map(([, n]) => +n!);
    const newest = site.store.latest.acknowledged?.revision ?? 0;
    // A round's last write takes the lock.
    const isCurrent = (revision: number) => revision >= wanted && revision <= newest + 20;
    if (isOk && revisions.length > 0 && revisions.every(isCurrent)) return undefined;
    if (!isOk && Date.now() > adviceMs && (await followAdvice(world, site, output)))
      adviceMs = Date.now() + PATIENCE_MS;
    return output;
  });
}

export function filesAt({ objectsDirectory }: Site): string[] {
  if (!existsSync(objectsDirectory)) return [];
  return readdirSync(objectsDirectory).map((name) => join(objectsDirectory, name));
}

function checkEncrypted(site: Site): void {
  const { plainFiles } = site;
  if (plainFiles === undefined) return;
  for (const file of filesAt(site).filter((one) => !plainFiles.has(one))) {
    const bytes = contentsOf(file);
    const isPlain = bytes.includes(WRITTEN) || bytes.subarray(0, 4).equals(ZSTD_MAGIC);
    must(!isPlain, 'encryption', `${file} is not encrypted`);
  }
}

/** The archiver deletes segments that it has merged. */
function contentsOf(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch {
    return Buffer.of();
  }
}

export async function checkBackups(world: World, site: Site): Promise<void> {
  if (site.backups.length === 0 && !site.settings.backup.continuous) return;
  // Earlier settings can lack the key.
  if (site.plainFiles !== undefined && !site.settings.encrypts) site.write({ encrypts: true });
  const list = await site.run('backup', 'list');
  for (const { name } of site.backups)
    must(list.includes(name), 'backups', `backup ${name} of ${site.name} is gone:\n${list}`);
  const { isOk, output } = await site.attempt('backup', 'verify', '--all');
  must(isOk, 'backups', `the backups of ${site.name} fail their verification:\n${output}`);
  if (site.readBackup === undefined) return;
  for (const backup of site.backups) {
    const state = world.traffic.writeOf(await site.readBackup(backup.name, HEAD));
    const message = `backup ${backup.name} has ${describe(state)}, not ${describe(backup.has)}`;
    must(isStateOf(backup, state), 'backups', message);
  }
}
