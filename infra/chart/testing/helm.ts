// Test helpers that run Helm on the chart.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TestContext } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { isInstalled } from '../../../node/src/tools/kubectl/kubectl.ts';
import { cacheDirectory } from '../../../node/src/foundation/platform/testing/cache.ts';
import type { KubernetesObject } from '../../objects/index.ts';

const BUILT = join(cacheDirectory, 'bin/helm');
const HELM = existsSync(BUILT) ? BUILT : 'helm';
const hasHelm = HELM === BUILT || isInstalled(HELM);

export const CHART = fileURLToPath(new URL('../../../helm/binnacle', import.meta.url));
export const NAMESPACE = 'shop';
export const RELEASE = 'binnacle';

/** Skips the test if Helm is not installed. CI always has it. */
export function needsHelm(test: TestContext): void {
  if (hasHelm) return;
  test.skip('not rendered: helm is not on PATH (test/conformance/build-oracles.sh helm builds it)');
}

export type Values = Readonly<Record<string, unknown>>;

/** @throws Error with Helm's error output */
export function helm(
  args: readonly string[],
  values?: Values,
  environment?: NodeJS.ProcessEnv,
): Promise<string> {
  const env = { ...process.env, KUBECONFIG: '/dev/null', ...environment };
  return new Promise((resolve, reject) => {
    const all = [...args, ...(values === undefined ? [] : ['-f', '-'])];
    const child = execFile(HELM, all, { env }, (error, output, problems) =>
      error === null ? resolve(output) : reject(new Error(problems, { cause: error })),
    );
    child.stdin?.end(JSON.stringify(values ?? {}));
  });
}

const OPTIONS = ['-n', NAMESPACE];

const rendered = new Map<string, Promise<string>>();

/** The objects that `helm install` would apply. */
export async function template(values: Values, release = RELEASE): Promise<KubernetesObject[]> {
  const key = JSON.stringify([release, values]);
  const output =
    rendered.get(key) ??
    helm(['template', release, CHART, ...OPTIONS], { renderJobs: true, ...values });
  rendered.set(key, output);
  return objectsIn(await output);
}

export function objectsIn(text: string): KubernetesObject[] {
  return [...parseAllDocuments(text)]
    .map((document) => document.toJS() as KubernetesObject | null) // the chart renders only objects
    .filter((object) => object !== null);
}

/** Helm's validation error for these values, or undefined if they are valid. */
export async function validationError(values: Values): Promise<string | undefined> {
  try {
    await template(values);
    return undefined;
  } catch (error) {
    return (error as Error).message; // helm() only throws Error
  }
}

/** An `extraDeploy` entry that captures the release notes in a ConfigMap. */
export const NOTES = `apiVersion: v1
kind: ConfigMap
metadata:
  name: notes
data:
  text: {{ include "binnacle.notes" . | toJson }}
`;

/** The release notes, which Helm does not print without a cluster. */
export async function notes(values: Values): Promise<string> {
  const objects = await template({ ...values, extraDeploy: [NOTES] });
  const found = objects.find(({ metadata }) => metadata.name === 'notes');
  return (found!['data'] as { text: string }).text; // the ConfigMap above
}

/** Values that set each dotted path. */
export function valuesAt(entries: readonly (readonly [string, unknown])[]): Values {
  const values: Record<string, unknown> = {};
  for (const [path, value] of entries) {
    const keys = path.split('.');
    let section = values;
    for (const key of keys.slice(0, -1)) section = (section[key] ??= {}) as typeof values;
    section[keys.at(-1)!] = value;
  }
  return values;
}
