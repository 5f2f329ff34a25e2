// How the operator deploys settings, and reacts to what the product prints.
import { must, until } from './invariants.ts';
import type { Settings, Site } from './site.ts';
import { ENCRYPTION, type World } from './world.ts';

const ATTEMPTS = 4;

export async function applied(site: Site): Promise<void> {
  await until('advice', `${site.name} to apply cluster.yaml`, async () => {
    const { isOk, stdout, output } = await site.ask(['status', '--json']);
    const { configuration } = JSON.parse(stdout || '{}') as { configuration?: { state: string } };
    must(
      configuration?.state !== 'rejected',
      'advice',
      `${site.name} rejects its file:\n${output}`,
    );
    return isOk && configuration?.state === 'applied' ? undefined : output;
  });
  if (site.role === 'primary') noteClients(site);
}

export async function deploy(site: Site, changes: Partial<Settings>): Promise<void> {
  site.write(changes);
  await applied(site);
}

/** Removing a client, or raising its generation, revokes the credentials that it had. */
function noteClients(site: Site): void {
  const { declared, store, settings } = site;
  for (const [name, credential] of declared) {
    if ((settings.clients[name]?.credentialGeneration ?? Infinity) <= credential.generation)
      continue;
    store.revoked.push(credential);
    declared.delete(name);
  }
  for (const [name, { credentialGeneration }] of Object.entries(settings.clients)) {
    const generation = Math.max(credentialGeneration, declared.get(name)?.generation ?? 0);
    declared.set(name, { ...site.credentialOf(name), generation });
    store.requiresLogin = true;
  }
}

/** Runs a command. While it is refused, follows the advice and repeats it. */
export async function insist(world: World, site: Site, ...command: string[]): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const { isOk, output } = await site.attempt(...command);
    if (isOk) return output;
    const hasActed = attempt < ATTEMPTS && (await followAdvice(world, site, output));
    must(hasActed, 'advice', `\`binnacle ${command.join(' ')}\` fails in ${site.name}:\n${output}`);
  }
}

export const start = (world: World, site: Site) => insist(world, site, 'up', '--detach');

/** @returns false if it has none that the operator understands */
export async function followAdvice(world: World, site: Site, text: string): Promise<boolean> {
  const { backup, bootstrap, standby } = site.settings;
  const primary = world.primaryOf(site);
  const timeline = /standby\.from\.timeline\D+(\d{4}-\w{8})/.exec(text)?.[1];
  const [, command] =
    /`(?:npx )?binnacle ((?:backup (?:run|verify)|archive --base|ctl \w+)[^`]*)`/.exec(text) ?? [];
  if (/encrypt/.test(text) && backup.encryption === undefined)
    site.write({ backup: { ...backup, encryption: ENCRYPTION } });
  else if (
    /bootstrap(\.|: \{ )from/.test(text) &&
    bootstrap === undefined &&
    site.role === 'primary'
  )
    site.write({ bootstrap: { from: { destination: { kind: 'backup' } } } });
  else if (text.includes('standby.from') && primary !== undefined && primary !== site)
    return refollow(site, {
      ...standby,
      from: { ...primary.asSource, ...(timeline && { timeline }) },
    });
  else if (command !== undefined) await site.attempt(...command.split(' '));
  else return false;
  return true;
}

function refollow(site: Site, standby: NonNullable<Settings['standby']>): boolean {
  const isNew = JSON.stringify(standby) !== JSON.stringify(site.settings.standby);
  if (isNew) site.write({ standby });
  return isNew;
}

/** Resolves when the status says that everything acknowledged so far can be restored. */
export async function archived(site: Site): Promise<void> {
  const wantedMs = Date.now();
  await until('backups', `the archive of ${site.name}`, async () => {
    const { output } = await site.ask(['archive', '--status']);
    const untilMs = Date.parse(/restorable until (\S+Z)/.exec(output)?.[1] ?? '');
    return untilMs >= wantedMs ? undefined : output;
  });
}
