// The examples of the production checklist, and what the chart does with the platform that it
// finds.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  checkKubernetesConfig,
  warningsOf,
} from '../../node/src/operations/cluster-config/index.ts';
import { CHART, helm, needsHelm, template, validationError, type Values } from './testing/helm.ts';

const PAGE = readFileSync(
  new URL('../../docs/tasks/production-checklist.md', import.meta.url),
  'utf8',
);

const exampleAfter = (text: string) =>
  parse(PAGE.slice(PAGE.indexOf(text)).split(/```(?:yaml)?/)[1]!) as Values;

/** As Helm merges two values files. */
function merged(base: unknown, over: unknown): unknown {
  if (typeof base !== 'object' || typeof over !== 'object' || base === null || over === null)
    return over;
  const added = Object.entries(over).map(([key, value]) => [
    key,
    merged((base as Values)[key], value),
  ]);
  return { ...base, ...Object.fromEntries(added) };
}

test.for([
  ['EKS', '"storageClassName":"gp3"'],
  ['GKE', 'kind\\":\\"gcs'],
  ['AKS', '"azure.workload.identity/use":"true"'],
  ['OpenShift', '"port":5353'],
])('the example for %s is valid for Pulumi and the chart', async ([platform, mark], context) => {
  const { backup: _, ...usual } = exampleAfter('a starting point');
  const values = merged(usual, exampleAfter(`### ${platform}`)) as Values;
  const { data, error } = checkKubernetesConfig(values, 'db');
  expect(error).toBeUndefined();
  expect(warningsOf(data!)).toEqual([]);
  needsHelm(context);
  expect(JSON.stringify(await template(values))).toContain(mark);
});

test.for([
  ['security.openshift.io/v1', 'runAsUser'],
  ['auto.gke.io/v1', 'podAntiAffinity'],
] as const)('a cluster that serves %s gets no %s', async ([group, field], context) => {
  needsHelm(context);
  const render = (...flags: string[]) =>
    helm(['template', CHART, `--api-versions=${group}`, ...flags]);
  expect(await render()).not.toContain(field);
  expect(await render('--set=platform=generic')).toContain(field);
});

test('a cluster domain with a trailing dot is rejected under both of its names', async (context) => {
  needsHelm(context);
  for (const values of [
    { clusterDomain: 'cluster.local.' },
    { tls: { clusterDomain: 'cluster.local.' } },
  ])
    expect(await validationError(values)).toContain('without a trailing dot');
});
