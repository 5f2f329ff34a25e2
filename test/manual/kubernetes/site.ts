// Puts a reader into the namespace of a deployment scenario, which the pages call `db`.
import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Options } from '../../e2e/scenario.ts';
import type { Store } from '../../e2e/store/store.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import type { Reader, Scenario } from '../reader.ts';

export interface OnKubernetes extends Pick<Scenario, 'title' | 'blocks'>, Options<'helm'> {
  readonly run: (reader: Reader, db: Store) => Promise<void>;
}

export async function enter(reader: Reader, db: Store): Promise<void> {
  const { namespace, directory, env } = db.namespace;
  await db.useVersion('current');
  reader.env['KUBECONFIG'] = env.KUBECONFIG;
  reader.env['PATH'] = `${join(repositoryDirectory, 'node/bin')}:${reader.env['PATH']}`;
  symlinkSync(join(repositoryDirectory, 'helm'), reader.path('helm'));
  symlinkSync(join(directory, 'values.json'), reader.path('values.yaml'));
  reader.values['-n db'] = `-n ${namespace}`;
  reader.values['image.registry=registry.example.com'] =
    `image.tag=${db.config.image?.tag},tls.clientGraceSeconds=1`;
}

/** For pages that install with the chart's defaults, which have no labels and request more. */
export async function useDefaults(db: Store): Promise<void> {
  db.config = { image: { tag: db.config.image?.tag }, tls: { clientGraceSeconds: 1 } };
  await db.namespace.requireLabel(false);
  await db.namespace.run('delete', 'quota', 'tenant');
}

/** For a block that runs Helm without waiting. */
export const deploying = (reader: Reader, db: Store, anchor: string) => () =>
  reader.follow(anchor).then(() => db.untilApplied());

/**
 * Exactly the writes after `kept`, or after the revision that the command reports, must be gone.
 */
export const restoreWith = (
  db: Store,
  command: () => Promise<string>,
  kept?: number,
): Promise<void> =>
  db.step('restore', { disruption: 'restart' }, async () => {
    const output = await command();
    const [, from, to] =
      /Restored (?:revision (\d+))?.*: revision (\d+), cluster/.exec(output) ?? assert.fail(output);
    db.expectRestored({ from: kept ?? Number(from), to: Number(to) });
  });

/** Exactly these keys start with a slash. */
export async function assertKeys(db: Store, keys: readonly string[]): Promise<void> {
  const found = await db.exec('ctl', 'get', '/', '--prefix', '--keys-only');
  assert.deepEqual(found.split('\n').filter(Boolean), keys);
}
