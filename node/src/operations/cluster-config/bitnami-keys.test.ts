import { expect, it } from 'vitest';
import { VALUE_TARGETS, isBitnamiValue } from './other-charts.ts';

it.each([
  ...Object.keys(VALUE_TARGETS),
  'auth.peer.caFilename',
  'auth.tls.sni',
  'global',
  'livenessProbe.timeoutSeconds',
  'localpvScConfig.basePath',
  'podLabels.example.com/team',
  'service.headless.annotations',
])('%s is known', (path) => expect(isBitnamiValue(path)).toBe(true));

it.each(['auth', 'auth.rbac', 'networkPolicy', 'persistence', 'service', 'service.ports'])(
  'the section %s is examined key by key',
  (path) => expect(isBitnamiValue(path)).toBe(false),
);

it.each(['service.somethingNew', 'podLabelsExtra', 'constructor', ''])('%j is unknown', (path) =>
  expect(isBitnamiValue(path)).toBe(false),
);
