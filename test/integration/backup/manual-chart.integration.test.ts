// Renders the chart with the Helm commands of the backup and recovery pages, which needs no
// cluster.
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { commandsOf } from '../../support/manual.ts';
import { oracle, repositoryDirectory } from '../../support/paths.ts';
import { runInShell } from '../../support/shell.ts';
import { parseKitFile } from '../../../node/src/operations/cluster-config/kit-reader.ts';

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
}

const hasHelm = existsSync(oracle('helm'));
if (!hasHelm) console.warn('skipped: the Helm commands of the manual require helm');

const cwd = mkdtempSync(join(tmpdir(), 'binnacle-manual-'));
symlinkSync(join(repositoryDirectory, 'helm'), join(cwd, 'helm'));
afterAll(() => rmSync(cwd, { recursive: true }));

async function render(section: string, continuous: boolean): Promise<Rendered[]> {
  const backup = { enabled: true, continuous, destination: { kind: 's3', s3: { bucket: 'ours' } } };
  writeFileSync(join(cwd, 'values.yaml'), JSON.stringify({ backup }));
  const offline = commandsOf(`${section}/2`)
    .replace(/^helm (upgrade --)?install/, '"$HELM" template')
    .replaceAll(/^kubectl .*/gm, '');
  const env = { ...process.env, HELM: oracle('helm'), KUBECONFIG: '/dev/null' };
  const { stdout, stderr } = await runInShell(offline, { cwd, env });
  expect(stdout, stderr).not.toBe('');
  return parseAllDocuments(stdout).flatMap((document) => document.toJS() ?? []);
}

function settingsIn(objects: readonly Rendered[]): unknown {
  const { data } = objects.find(({ metadata }) => metadata.name === 'binnacle-config') ?? {};
  return parseKitFile(data?.['kit.json'] ?? '', 'kit.json');
}

describe.skipIf(!hasHelm).for([true, false])('archiving: %s', (isArchiving) => {
  test('a lost cluster restores from its own destination, with the workloads that the pages name', async () => {
    const objects = await render(
      'disaster-recovery#restore-after-all-volumes-are-lost',
      isArchiving,
    );
    const destination = { bucket: 'ours', prefix: 'default/binnacle/' };
    expect(settingsIn(objects)).toMatchObject({
      backup: { destination },
      bootstrap: { destination },
    });

    const rendered = objects.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`);
    const pages = ['backup-and-restore', 'object-storage', 'restore-data', 'disaster-recovery']
      .map((name) => readFileSync(join(repositoryDirectory, `docs/tasks/${name}.md`), 'utf8'))
      .join('');
    const named = new Set(pages.match(/\b(deployment|cronjob)\/[\w-]+/g));
    expect([...named].filter((name) => !rendered.includes(name))).toEqual(
      isArchiving ? [] : ['deployment/binnacle-archive'],
    );
  });

  test('a clone reads from its source, and writes elsewhere', async () => {
    expect(settingsIn(await render('clone-a-cluster#clone-a-cluster', isArchiving))).toMatchObject({
      backup: { destination: { prefix: 'staging/binnacle/' } },
      bootstrap: { cluster: 'prod/binnacle', destination: { prefix: 'prod/binnacle/' } },
    });
  });
});
