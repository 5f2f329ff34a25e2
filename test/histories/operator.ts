// How the operator deploys settings, and reacts to what the product prints.
import { inspect } from 'node:util';
import { Client } from '../../node/src/foundation/client/index.ts';
import { must, until } from './invariants.ts';
import { PERMISSIONS, type Result, type Settings, type Site } from './site.ts';
import type { World } from './world.ts';

const ATTEMPTS = 4;
export const OWN_BACKUPS = { from: { destination: { kind: 'backup' } } } as const;

export async function applied(site: Site): Promise<void> {
  if (site.appliedSettings !== site.settings)
    await until('advice', `${site.name} to apply its settings`, async () => {
      const status = await site.unapplied();
      if (status?.includes('Set backup.encryption') && !site.settings.encrypts)
        site.write({ encrypts: true });
      return status;
    });
  site.appliedSettings = site.settings;
  if (site.role === 'primary') await noteClients(site);
}

export async function deploy(site: Site, changes: Partial<Settings>): Promise<void> {
  site.write(changes);
  await applied(site);
}

/** Removing a client, or raising its generation, revokes the credentials that it had. */
async function noteClients(site: Site): Promise<void> {
  const { declared, store, settings } = site;
  for (const [name, credential] of declared) {
    if ((settings.clients[name]?.credentialGeneration ?? Infinity) <= credential.generation)
      continue;
    store.revoked.push(credential);
    declared.delete(name);
  }
  for (const [name, { credentialGeneration }] of Object.entries(settings.clients)) {
    const generation = Math.max(credentialGeneration, declared.get(name)?.generation ?? 0);
    const title = `the old credentials of client ${name}`;
    declared.set(name, { title, login: await site.credentialOf(name), generation });
    store.requiresLogin = true;
  }
}

/** While it is refused, follows the advice and repeats it. */
async function persist(world: World, site: Site, action: () => Promise<Result>): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const { isOk, output } = await action();
    if (isOk) return output;
    const hasActed = attempt < ATTEMPTS && (await followAdvice(world, site, output));
    must(hasActed, 'advice', `the last command fails in ${site.name}:\n${output}`);
  }
}

export const insist = (world: World, site: Site, ...command: string[]): Promise<string> =>
  persist(world, site, () => site.attempt(...command));

export async function start(world: World, site: Site): Promise<void> {
  site.appliedSettings = undefined;
  await persist(world, site, () => site.start());
}

export async function recover(world: World, site: Site, dataDir: string): Promise<void> {
  const plan = await site.ask(['recover', dataDir]);
  const clusterId = /Cluster ([\da-f]+) would/.exec(plan.output)?.[1];
  await insist(world, site, 'recover', dataDir, `--yes=${clusterId}`);
}

/** @returns false if it has none that the operator understands */
export async function followAdvice(world: World, site: Site, text: string): Promise<boolean> {
  const { encrypts, bootstrap, standby } = site.settings;
  const primary = world.primaryOf(site);
  const timeline = /standby\.from\.timeline\D+(\d{4}-\w{8})/.exec(text)?.[1];
  const survivor = /binnacle recover '\S*(\.binnacle\/members\/\w+)'/.exec(text)?.[1];
  const [, command] =
    /`(?:npx |kubectl )?binnacle ((?:backup (?:run|verify)|archive --base|ctl \w+)[^`]*)`/.exec(
      text,
    ) ?? [];
  if (/encrypt/.test(text) && !encrypts) site.write({ encrypts: true });
  else if (survivor !== undefined) await recover(world, site, survivor);
  else if (text.includes('remove standby.stepDownFor'))
    site.write({ standby: { ...standby, stepDownFor: undefined } });
  else if (text.includes('Declare a client'))
    site.write({ clients: { extra: { credentialGeneration: 1, permissions: PERMISSIONS } } });
  else if (text.includes('without the standby section') && site.role === 'primary') {
    await site.run('stop');
    site.write({ bootstrap: OWN_BACKUPS, standby: undefined });
    await start(world, site);
  } else if (
    /bootstrap(\.|: \{ )from/.test(text) &&
    bootstrap === undefined &&
    site.role === 'primary'
  )
    site.write({
      bootstrap: OWN_BACKUPS,
      ...(text.includes('remove its `standby` section') && { standby: undefined }),
    });
  else if (text.includes('standby.from') && primary !== undefined && primary !== site)
    return refollow(site, {
      ...standby,
      from: { ...primary.asSource, ...(timeline && { timeline }) },
    });
  else if (text.includes('run `kubectl binnacle restore`')) await site.run('restore', '--yes');
  else if (command !== undefined) await site.attempt(...command.split(' '));
  else if (text.includes('apply the configuration again')) site.write({});
  else return false;
  return true;
}

function refollow(site: Site, standby: NonNullable<Settings['standby']>): boolean {
  const isNew = JSON.stringify(standby) !== JSON.stringify(site.settings.standby);
  if (isNew) site.write({ standby });
  return isNew;
}

/** Resolves when the cluster says that everything acknowledged until then can be restored. */
export async function archived(site: Site, wantedMs = Date.now()): Promise<void> {
  await until('backups', `the archive of ${site.name}`, async () => {
    using client = new Client(site.root);
    const status = await client.archive.status().catch(String);
    const isCurrent = typeof status === 'object' && status.archivedMs >= wantedMs;
    return isCurrent ? undefined : inspect(status);
  });
}
