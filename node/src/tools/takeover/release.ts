// Reads a Helm release from its Secret, and keeps the revision that a return to etcd needs.
import { gunzipSync, gzipSync } from 'node:zlib';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import type { KubernetesObject, Secret } from '../../operations/kubernetes/index.ts';
import { Problem } from '../terminal/problem.ts';
import type { Kubectl } from '../kubectl/index.ts';
import { isMap, merged, valueAt, type Values } from './findings.ts';

export interface HelmRelease {
  readonly name: string;
  readonly revision: number;
  readonly chartVersion: string;
  /** The keys under which the top chart passes values to etcd's. Empty if that is the top chart. */
  readonly path: readonly string[];
  /** What the user, and the top chart of a subchart, set for etcd's chart. */
  readonly values: Values;
  /** Of etcd's chart. Helm does not store those of a subchart. */
  readonly defaults: Values;
  /** As etcd's chart has rendered them. */
  readonly objects: readonly KubernetesObject[];
  /** As the other charts of the release have rendered them. */
  readonly otherObjects: readonly KubernetesObject[];
}

const values = z.record(z.string(), z.unknown()).nullish();
const storedRelease = z.looseObject({
  version: z.number(),
  info: z.looseObject({}).optional(),
  manifest: z.string().default(''),
  config: values,
  chart: z.looseObject({ metadata: z.looseObject({ version: z.string().default('') }), values }),
});

type StoredRelease = z.infer<typeof storedRelease>;

/** Helm stores compressed JSON, which is base64-encoded once more than other data of a Secret. */
function decoded({ metadata, data }: Secret): StoredRelease {
  try {
    const json = gunzipSync(Buffer.from(atob(data?.['release'] ?? ''), 'base64')).toString();
    return storedRelease.parse(JSON.parse(json));
  } catch {
    throw new Problem(`Secret ${metadata.name} does not contain a valid Helm release.`);
  }
}

/** The objects of a manifest, each with the charts that its template is nested in. */
export function objectsIn(manifest: string): { object: KubernetesObject; path: string[] }[] {
  return manifest.split(/^---\s*$/m).flatMap((text) => {
    // Helm accepts a repeated key, and some charts render one.
    const object: unknown = parseDocument(text, { uniqueKeys: false }).toJS();
    const [, charts = ''] = /^# Source: [^/]+((?:\/charts\/[^/]+)*)/m.exec(text) ?? [];
    const path = charts.split('/charts/').slice(1);
    // The API server has accepted it, or will be asked to.
    return isMap(object) ? [{ object: object as unknown as KubernetesObject, path }] : [];
  });
}

/**
 * @param name of the StatefulSet
 * @returns undefined if Helm has no such release or revision
 */
export async function readRelease(
  kubectl: Kubectl,
  releaseName: string,
  name: string,
  revision?: number,
): Promise<HelmRelease | undefined> {
  const wanted = revision === undefined ? 'status=deployed' : `version=${revision}`;
  const secrets = await kubectl.list<Secret>('secrets', `owner=helm,name=${releaseName},${wanted}`);
  const stored = secrets.map(decoded).sort((a, b) => b.version - a.version)[0];
  return stored && releaseOf(stored, releaseName, name);
}

function releaseOf(stored: StoredRelease, releaseName: string, name: string): HelmRelease {
  const all = objectsIn(stored.manifest);
  const isSet = ({ kind, metadata }: KubernetesObject) =>
    kind === 'StatefulSet' && metadata.name === name;
  const path = all.find(({ object }) => isSet(object))?.path ?? [];
  const isOwn = (one: { path: string[] }) => path.every((key, at) => one.path[at] === key);
  const defaults = stored.chart.values ?? {};
  const given = valueAt(merged(path.length > 0 ? defaults : {}, stored.config ?? {}), path);
  return {
    name: releaseName,
    revision: stored.version,
    chartVersion: stored.chart.metadata.version,
    path,
    values: isMap(given) ? given : {},
    defaults: path.length > 0 ? {} : defaults,
    objects: all.filter(isOwn).map(({ object }) => object),
    otherObjects: all.filter((one) => !isOwn(one)).map(({ object }) => object),
  };
}

type Revision = Pick<HelmRelease, 'name' | 'revision'>;

const secretOf = ({ name, revision }: Revision): string =>
  `sh.helm.release.v1.${name}.v${revision}`;

/** Helm deletes all but the last ten revisions, so the takeover copies the one with etcd. */
export async function saveRevision(kubectl: Kubectl, release: Revision, copy: string) {
  const { data } = (await kubectl.get<Secret>('secret', secretOf(release))) ?? {};
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: copy }, data };
  await kubectl.run(['apply', '--server-side', '-f', '-'], JSON.stringify(secret));
}

/** @param name of the StatefulSet */
export async function savedRelease(
  kubectl: Kubectl,
  release: Revision,
  copy: string,
  name: string,
) {
  const saved = await kubectl.get<Secret>('secret', copy);
  return saved?.data && releaseOf(decoded(saved), release.name, name);
}

/** Returns the revision to Helm's history, if it is missing there and has a copy. */
export async function restoreRevision(kubectl: Kubectl, release: Revision, copy: string) {
  if ((await kubectl.get('secret', secretOf(release))) !== undefined) return;
  const saved = await kubectl.get<Secret>('secret', copy);
  if (saved?.data === undefined) return;
  const stored = decoded(saved);
  const status = 'superseded';
  const json = JSON.stringify({ ...stored, info: { ...stored.info, status } });
  const labels = { owner: 'helm', name: release.name, status, version: `${release.revision}` };
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'helm.sh/release.v1',
    metadata: { name: secretOf(release), labels },
    stringData: { release: gzipSync(json).toString('base64') },
  };
  await kubectl.run(['create', '-f', '-'], JSON.stringify(secret));
}
