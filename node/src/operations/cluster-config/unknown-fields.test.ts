import { expect, test } from 'vitest';
import { checkConfig, clusterSchema, warningsOf } from './index.ts';
import { KUBERNETES_FIELDS } from './kubernetes-fields.ts';
import { intendedField } from './unknown-fields.ts';

const problemsOf = (value: unknown): string[] =>
  checkConfig(value).error?.issues.map(({ path, message }) => `${path.join('.')}: ${message}`) ??
  [];

test.each<[string, string, unknown]>([
  ['podSpec.schedulername', 'schedulerName', { podSpec: { schedulername: 'x' } }],
  ['podSpec.scheduler_name', 'schedulerName', { podSpec: { scheduler_name: 'x' } }],
  [
    'podSpec.securityContext.runasuser',
    'runAsUser',
    { podSpec: { securityContext: { runasuser: 1 } } },
  ],
  ['podSpec.dnsConfig.option', 'options', { podSpec: { dnsConfig: { option: [] } } }],
  ['sidecars.0.env.0.vaule', 'value', { sidecars: [{ env: [{ vaule: 'x' }] }] }],
  ['initContainers.0.arg', 'args', { initContainers: [{ arg: [] }] }],
  ['extraVolumes.0.configmap', 'configMap', { extraVolumes: [{ configmap: {} }] }],
  ['extraVolumeMounts.0.readonly', 'readOnly', { extraVolumeMounts: [{ readonly: true }] }],
  ['extraEnv.0.valueForm', 'valueFrom', { extraEnv: [{ name: 'A', valueForm: {} }] }],
  [
    'placement.affinity.nodeAfinity',
    'nodeAffinity',
    { placement: { affinity: { nodeAfinity: {} } } },
  ],
  [
    'placement.topologySpreadConstraints.0.maxScew',
    'maxSkew',
    { placement: { topologySpreadConstraints: [{ maxScew: 1 }] } },
  ],
  ['networkPolicy.egress.0.port', 'ports', { networkPolicy: { egress: [{ port: [] }] } }],
])('%s is rejected in favor of %s', (path, intended, config) => {
  expect(problemsOf(config)).toContain(`${path}: unknown field; did you mean ${intended}?`);
});

test('a field that a newer Kubernetes may have is kept, with a warning', () => {
  const podSpec = { futureField: { nmae: 1 }, constructor: 'x' };
  const config = clusterSchema.parse({ podSpec });
  expect(config.podSpec).toEqual(podSpec);
  expect(warningsOf(config).map((line) => line.split(';')[0])).toEqual([
    'podSpec.futureField: is not a known field of PodSpec',
    'podSpec.constructor: is not a known field of PodSpec',
  ]);
});

test('the keys of maps are not fields', () => {
  const sidecars = [{ name: 'a', resources: { limits: { claim: '1' } } }];
  const extraVolumes = [{ name: 'a', csi: { driver: 'a', volumeAttributes: { Driver: 'b' } } }];
  expect(warningsOf(clusterSchema.parse({ sidecars, extraVolumes }))).toEqual([]);
});

test('no field would have been rejected before Kubernetes added it', () => {
  const rejected = Object.entries(KUBERNETES_FIELDS).flatMap(([type, fields]) => {
    const names = Object.keys(fields);
    return names
      .filter((name) =>
        intendedField(
          name,
          names.filter((other) => other !== name),
        ),
      )
      .map((name) => `${type}.${name}`);
  });
  expect(rejected).toEqual([]);
});
