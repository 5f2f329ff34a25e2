// Each setting as a plain value, an Output, a secret and an unknown.
import { isDeepStrictEqual } from 'node:util';
import * as pulumi from '@pulumi/pulumi';
import { expect, test } from 'vitest';
import {
  checkKubernetesConfig,
  clusterShape,
} from '../../../node/src/operations/cluster-config/index.ts';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { configurations } from '../../chart/testing/matrix.ts';
import { clusterObjects, type ClusterSetup } from '../../objects/index.ts';
import { statefulSet } from '../../objects/stateful-set.ts';
import type { ClusterArgs } from '../args.ts';
import { knownValue } from '../workarounds/known-value.ts';
import { settingsOf } from './index.ts';
import { isMapping, valueAt, withValueAt, type Path } from './paths.ts';
import { plainConfig, resolve } from './resolve.ts';

const UNKNOWN = pulumi.runtime.unknownValue;
/** The settings that may be rejected, and the sections that contain one. */
const SELECTS_RESOURCES =
  /^(name|members|stopped|clients(\.[^.]+)?|.*\.(enabled|kind|continuous|existingClaim|ephemeral|mode|issuer|issuerName|defaultDeny|scrapedOtherwise|startEmpty)): must be a plain value/;

const pathsIn = (value: unknown, path: Path = []): Path[] =>
  Object.entries(isMapping(value) ? value : {}).flatMap(([key, each]) => [
    [...path, key],
    ...pathsIn(each, [...path, key]),
  ]);

/**
 * Each key once: from the first of the chart's test configurations that sets it, or else with its
 * default.
 */
const cases = new Map<string, [Path, ClusterArgs]>();
for (const input of [...configurations().map(([, each]) => each), clusterShape.parse({})])
  for (const path of checkKubernetesConfig(input, 'db').success ? pathsIn(input) : [])
    if (path[0] !== 'local' && !cases.has(path.join('.')))
      cases.set(path.join('.'), [path, input as ClusterArgs]);

async function declared(args: ClusterArgs) {
  const { spec, all } = settingsOf(args, 'db').from((setup: ClusterSetup) => ({
    ...statefulSet(setup),
    all: clusterObjects(setup.config, setup),
  }));
  return {
    members: (await knownValue(spec))!,
    all: (await knownValue(all))!,
    isSecret: await pulumi.isSecret(all),
  };
}

const rejection = (args: ClusterArgs) =>
  resolve(args, 'db', plainConfig(args, 'db')).then(
    () => undefined,
    (error: Error) => error.message,
  );

/** Replaces each unknown by the actual value. */
function filledIn(preview: unknown, actual: unknown): unknown {
  if (preview === UNKNOWN) return actual;
  if (Array.isArray(preview))
    return preview.map((each, index) => filledIn(each, (actual as unknown[] | undefined)?.[index]));
  if (!isMapping(preview)) return preview;
  const entries = Object.entries(preview);
  return Object.fromEntries(
    entries.map(([key, each]) => [key, filledIn(each, valueAt(actual, [key]))]),
  );
}

test('there is a case for each of the settings', () => expect(cases.size).toBeGreaterThan(200));

const selected = [...cases].filter((_, index) => isFullRun || index % 8 === 0);

test.each(selected)('%s', async (_, [path, args]) => {
  const value = valueAt(args, path);
  const plain = await declared(args);
  const forms = {
    output: pulumi.output(value),
    secret: pulumi.secret(value),
    unknown: pulumi.output(pulumi.unknown),
  };
  for (const [form, given] of Object.entries(forms)) {
    const changed = withValueAt(args, path, given);
    const reason = await rejection(changed);
    if (reason !== undefined) {
      expect(reason).toMatch(SELECTS_RESOURCES);
      continue;
    }
    const { all, members, isSecret } = await declared(changed);
    // A preview assumes that a provided Secret does not have the name of one of the kit's own.
    const hasOwnName =
      path.includes('provided') && /"binnacle-\w+-tls"/.test(JSON.stringify(value));
    if (form === 'unknown' && hasOwnName) continue;
    expect(form === 'unknown' ? filledIn(all, plain.all) : all, form).toEqual(plain.all);
    expect(members).toMatchObject({
      selector: plain.members.selector,
      serviceName: plain.members.serviceName,
    });
    const without = checkKubernetesConfig(withValueAt(args, path, undefined), 'db');
    const deployment = { namespace: 'db', managedBy: 'Pulumi' } as const;
    const matters =
      without.success && !isDeepStrictEqual(clusterObjects(without.data, deployment), plain.all);
    if (matters) expect(isSecret, form).toBe(form === 'secret');
  }
});

test('an unknown annotation hides only itself, and an unknown bucket nothing of the members', async () => {
  const given = (value: pulumi.Input<string>): ClusterArgs => ({
    podAnnotations: { role: value, team: 'a' },
    backup: { enabled: true, destination: { kind: 's3', s3: { bucket: value } } },
  });
  // @ts-expect-error the SDK's marker for an unknown value has no type of its own
  const preview = await declared(given(pulumi.output(pulumi.unknown)));
  const { members } = await declared(given('known'));
  expect(preview.members).toEqual(
    withValueAt(members, ['template', 'metadata', 'annotations', 'role'], UNKNOWN),
  );
});

test('an Output that would add resources is rejected', async () => {
  const args = withValueAt({}, ['backup', 'enabled'], pulumi.output(true));
  expect(await rejection(args)).toMatch(/^backup\.enabled: must be a plain value/);
});
