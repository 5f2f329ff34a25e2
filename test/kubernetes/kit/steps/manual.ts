// Follows the backup and recovery pages on a cluster that archives, and that no other client uses.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EXAMPLE_TIME, manualBlocks, runInTerminal, withValues } from '../../../support/manual.ts';
import { repositoryDirectory } from '../../../support/paths.ts';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { RELEASE, type Kit } from '../kit.ts';
import { RESTORE_TIMEOUT_MS, untilArchived } from './point-in-time.ts';

/** Runs the commands for Kubernetes under this heading, and confirms their prompts. */
export async function followSection(
  kit: Kit,
  title: string,
  values: Readonly<Record<string, string>> = {},
): Promise<string> {
  const block = manualBlocks().find((one) => one.heading === title && one.needsKubernetes);
  assert.ok(block, `the manual has commands for Kubernetes under "${title}"`);
  const shell = { cwd: kit.directory, env: await environmentOf(kit) };
  return runInTerminal(withValues(block.commands, values), shell);
}

export async function followManual(kit: Kit): Promise<void> {
  const shell = { cwd: kit.directory, env: await environmentOf(kit) };
  const values: Record<string, string> = {
    'cronjob/binnacle': `cronjob/${RELEASE}`,
    '--yes=binnacle': `--yes=${RELEASE}`,
  };
  const follow = (title: string): Promise<string> => {
    const block = manualBlocks().find(({ heading }) => heading === title);
    assert.ok(block, `the manual has commands under "${title}"`);
    const commands = block.needsKubernetes ? block.commands : forPlugin(block.commands);
    return runInTerminal(withValues(commands, values), shell);
  };
  const data = () => {
    const read = async () => (await kit.client.range('/', { prefix: true })).kvs;
    return eventually('a read', read, RESTORE_TIMEOUT_MS).then((kvs) =>
      kvs.map((kv) => kv.keyText()),
    );
  };

  await kit.client.put('/config/flags', 'on');
  assert.match(await follow('On Kubernetes'), /Verified timeline/);
  values[EXAMPLE_TIME] = await untilArchived(kit);
  await kit.client.delete('/config/flags');
  await kit.client.put('/later', '');
  await untilArchived(kit);
  assert.match(await follow('Select a point'), /delete .*\/config\/flags/);
  const printed = await follow('Restore only some keys');
  assert.equal(printed.match(/Restore selected keys/g)?.length, 1, printed);
  assert.deepEqual(await data(), ['/config/flags', '/later']);

  for (const title of ['Restore the whole cluster', 'Restore with plain kubectl']) {
    assert.match(await follow(title), /Restored revision/);
    assert.deepEqual(await data(), ['/config/flags']);
    await untilArchived(kit);
    await follow('Undo a restore');
    assert.deepEqual(await data(), ['/config/flags', '/later']);
    await untilArchived(kit);
  }
}

/** As the recovery page says: with `kubectl binnacle`, and without the destination and --in-place. */
function forPlugin(commands: string): string {
  return commands
    .replaceAll(/^(?=binnacle )/gm, 'kubectl ')
    .replaceAll(/( --from)? backups| --in-place/g, '');
}

/** Makes the cluster's namespace the current one, and installs the plugin. */
async function environmentOf({ kubectl, namespace, directory }: Kit): Promise<NodeJS.ProcessEnv> {
  const file = join(directory, 'kubeconfig');
  const view = await kubectl.run('config', 'view', '--flatten', '--minify', '-o', 'json');
  const config = JSON.parse(view) as { contexts: { context: { namespace?: string } }[] }; // kubectl's own output
  for (const { context } of config.contexts) context.namespace = namespace;
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  const path = `${join(repositoryDirectory, 'node/bin')}:${process.env['PATH']}`;
  return { ...process.env, KUBECONFIG: file, PATH: path };
}
