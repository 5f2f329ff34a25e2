// A primary and its standby, each in a namespace of its own, that trust each other's CA.
import assert from 'node:assert/strict';
import { hostAddress } from '../cluster/kind.ts';
import { Namespace } from '../cluster/namespace.ts';
import { archiveConfig, createBackupSecret, startS3 } from '../cluster/s3.ts';
import { print, until } from '../commands.ts';
import { Helm } from '../installers/helm.ts';
import type { Config } from '../installers/installer.ts';
import { Pulumi } from '../installers/pulumi.ts';
import { Store } from './store.ts';

const BUNDLE = 'both-sites';

export const nameOf = ({ namespace }: Store): string =>
  `${namespace.namespace}/${namespace.release}`;

/** Both sites write to one bucket, each under its default prefix. */
export const following = (source: Store): NonNullable<Config['standby']> => ({
  from: { destination: { kind: 'backup' }, cluster: nameOf(source) },
});

/** `Store.change` would query the members, which a standby rejects. */
export async function deploy(site: Store, change: Config): Promise<void> {
  const beganMs = Date.now();
  await site.configure(change);
  await site.installer.deploy();
  const what = JSON.stringify(change).slice(0, 120);
  print(`  ok   ${site.namespace.namespace}: deploy ${what} (${Date.now() - beganMs} ms)`);
}

export const untilStatus = (site: Store, pattern: RegExp): Promise<void> =>
  until(`${pattern} in the status`, async () => assert.match(await site.report('status'), pattern));

/** What the primary needs to step down for this standby. */
export async function tokenOf(standby: Store): Promise<string> {
  let token: string | undefined;
  await until('the token', async () => {
    token = /stepDownFor: (\S+)/.exec(await standby.report('status'))?.[1];
    return token !== undefined;
  });
  return token!;
}

/** Both commands must also exit with status 0. */
export async function untilFollows(standby: Store, source: Store): Promise<void> {
  const lag = new RegExp(`following ${nameOf(source)}, revision \\d+, lag \\d`);
  await until('a healthy standby', async () => assert.match(await standby.plugin('doctor'), lag));
  const status = await standby.plugin('status');
  assert.match(status, lag);
  assert.equal(status.match(/ready +standby/g)?.length, standby.config.members);
}

/** Gives both sites one bundle with their current and next CAs, and waits until it is in use. */
export async function shareCas(...sites: Store[]): Promise<void> {
  const cas: string[] = [];
  for (const { namespace } of sites)
    for (const key of ['tls', 'next'])
      cas.push(atob(await namespace.field('secret/binnacle-ca', `.data.${key}\\.crt`)));
  for (const { namespace } of sites)
    await namespace.add('ConfigMap', BUNDLE, { data: { 'ca.crt': cas.join('') } });
  for (const site of sites) {
    if (site.config.tls?.trustBundle === undefined)
      await deploy(site, { tls: { trustBundle: { name: BUNDLE } } });
    const hasAll = () => cas.every((ca) => site.secret.entry('ca.crt').includes(ca.trim()));
    await until('the CAs of both sites', hasAll);
  }
}

/** Installs `east` as the primary, and a standby of it with the same installer. */
export const withStandby = <Site extends Store<Helm | Pulumi>>(
  east: Site,
  story: (west: Site) => Promise<void>,
): Promise<void> =>
  withSecondSite(east, async (west) => {
    await Promise.all([east.install(), deploy(west, { standby: following(east) })]);
    await west.restartClients();
    await shareCas(east, west);
    await untilFollows(west, east);
    await story(west);
  });

/** Configures both sites to archive, and installs neither. */
export async function withSecondSite<Site extends Store<Helm | Pulumi>>(
  east: Site,
  story: (west: Site) => Promise<void>,
): Promise<void> {
  const namespace = await Namespace.create('standby');
  const isHelm = east.installer instanceof Helm;
  const installer = isHelm ? new Helm(namespace, 'helm') : new Pulumi(namespace);
  const west = east.use(new Store(namespace, installer)) as Site; // the same kind of installer
  const s3 = await startS3(east.namespace.directory, await hostAddress());
  east.defer(() => s3.stop());
  const archive = archiveConfig(s3);
  const destination = { kind: 's3', s3: { ...archive.destination?.s3, prefix: '' } } as const;
  try {
    for (const site of [east, west]) {
      // They know only one site.
      site.bystanders.clear();
      await createBackupSecret(site.namespace, s3);
      await site.configure({ backup: { ...archive, destination } });
    }
    await story(west);
    await west.installer.assertNoDiff();
  } catch (error) {
    await namespace.saveState();
    throw error;
  }
}
