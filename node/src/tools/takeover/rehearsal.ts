// Renders the upgrade with Helm, and has the API server try each object. Nothing is changed.
import { cp, mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import type { KubernetesObject } from '../../operations/kubernetes/index.ts';
import { Problem } from '../terminal/problem.ts';
import { explain, finish, isInstalled } from '../kubectl/index.ts';
import { helmWords, type Takeover } from './context.ts';
import { idOf, nestedAt } from './findings.ts';
import type { Installation } from './installation.ts';
import { objectsIn } from './release.ts';
import { valuesPath } from './values-file.ts';

const CHART = import.meta.url.endsWith('.ts')
  ? '../../../../helm/binnacle'
  : './binnacle-chart.tgz';

/**
 * @returns the objects that the upgrade would create or update
 * @throws Problem if Helm or the API server rejects them
 */
export async function rehearse(
  takeover: Takeover,
  installation: Installation,
): Promise<KubernetesObject[]> {
  if (!isInstalled('helm'))
    throw new Problem('helm is not on the PATH, but is needed to check the values');
  const objects = await render(takeover, installation);
  const rejections = [];
  for (const object of objects) rejections.push(...(await tryObject(takeover, object)));
  if (rejections.length > 0) throw new Problem(`The API server rejects ${rejections.join('; ')}`);
  return objects;
}

async function render(takeover: Takeover, { name, release }: Installation) {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'binnacle-takeover-'));
  const { path = [], values = {} } = release ?? {};
  const chart = takeover.chart || (await nestedChart(scratch.path, path));
  // As a subchart, the chart also reads what the parent chart and its user set for etcd.
  const inherited = join(scratch.path, 'inherited.json');
  await writeFile(inherited, JSON.stringify(path.length > 0 ? nestedAt(path, values) : {}));
  const given = takeover.chart === '' ? [inherited] : [];
  const files = [...given, ...takeover.valueFiles, valuesPath(takeover)].flatMap((file) => [
    '--values',
    file,
  ]);
  // Without a release, Helm would reject the existing objects as those of another owner.
  const command = release
    ? ['upgrade', release.name, '--output=json']
    : ['template', name, '--kube-version=1.34.0'];
  const words = [...command, chart, ...files, ...(release ? ['--dry-run=server'] : [])];
  const { code, stdout, stderr } = await finish('helm', helmWords(takeover, words));
  if (code !== 0)
    throw new Problem(`Helm rejects the values in ${valuesPath(takeover)}: ${explain(stderr)}`);
  const manifest = release
    ? z.object({ manifest: z.string() }).parse(JSON.parse(stdout)).manifest
    : stdout;
  return objectsIn(manifest).map(({ object }) => object);
}

/** Binnacle's chart, inside empty parents that give it the same key as etcd's chart has. */
async function nestedChart(
  directory: string,
  [alias, ...rest]: readonly string[],
): Promise<string> {
  const own = fileURLToPath(new URL(CHART, import.meta.url));
  if (alias === undefined) return own;
  const parent = join(directory, 'parent');
  const charts = join(parent, 'charts');
  await mkdir(charts, { recursive: true });
  const dependencies = [
    { name: rest.length > 0 ? 'parent' : 'binnacle', alias, version: '>=0.0.0-0' },
  ];
  const chart = { apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies };
  await writeFile(join(parent, 'Chart.yaml'), JSON.stringify(chart));
  if (rest.length > 0) await nestedChart(charts, rest);
  else await cp(own, join(charts, basename(own)), { recursive: true });
  return parent;
}

/** @returns the reason for a rejection, if any */
async function tryObject({ kubectl }: Takeover, object: KubernetesObject): Promise<string[]> {
  // An object can name another namespace, which kubectl then requires on its command line too.
  const namespace = object.metadata.namespace ?? kubectl.namespace;
  const attempt = (verb: string) =>
    kubectl.try([verb, '--dry-run=server', '-n', namespace, '-f', '-'], JSON.stringify(object));
  // A Service has fields that cannot change. The name is checked last, after validation and admission.
  let { code, stderr } = await attempt(object.kind === 'Service' ? 'replace' : 'create');
  if (stderr.includes('(NotFound)')) ({ code, stderr } = await attempt('create'));
  // Unless the user may bind any role, the server looks for the Role, which a dry run has not created.
  const lacksRole = object.kind === 'RoleBinding' && stderr.includes('(NotFound)');
  return code === 0 || lacksRole || stderr.includes('(AlreadyExists)')
    ? []
    : [`${idOf(object)}: ${explain(stderr)}`];
}
