// Settings that other settings switch off. They are warnings, because a shared values file may set
// them for another environment. The chart reads the same table.
import { isDeepStrictEqual } from 'node:util';
import { clusterShape, type ClusterConfig } from './shape.ts';

interface Rule {
  readonly keys: readonly string[];
  /** The keys have no effect if each of these has one of the listed values. */
  readonly when: Readonly<Record<string, readonly unknown[]>>;
  /** Completes "has no effect …". */
  readonly text: string;
}

const under = (section: string, ...keys: string[]) => keys.map((key) => `${section}.${key}`);

const needsFlag = (flag: string, keys: readonly string[]): Rule => ({
  keys,
  when: { [flag]: [false] },
  text: `unless ${flag} is true`,
});

const needsText = (other: string, keys: readonly string[]): Rule => ({
  keys,
  when: { [other]: [''] },
  text: `unless ${other} is set`,
});

const needsEnabled = (section: string, ...keys: string[]): Rule =>
  needsFlag(`${section}.enabled`, under(section, ...keys));

export const NO_EFFECT: readonly Rule[] = [
  {
    keys: under('tls.certManager', 'issuerName', 'issuerKind', 'issuerGroup', 'keyAlgorithm'),
    when: { 'tls.issuer': ['self', 'provided'] },
    text: 'unless tls.issuer is cert-manager',
  },
  needsText('tls.certManager.issuerName', under('tls.certManager', 'issuerKind', 'issuerGroup')),
  {
    keys: ['tls.provided'],
    when: { 'tls.issuer': ['self', 'cert-manager'] },
    text: 'unless tls.issuer is provided',
  },
  {
    keys: ['tls.pinIssuer'],
    when: { 'tls.issuer': ['self', 'cert-manager'], 'tls.certManager.issuerName': [''] },
    text: 'unless the CA is your own',
  },
  { keys: ['tls.caLifetimeDays'], when: { 'tls.issuer': ['provided'] }, text: 'with your own CA' },
  needsText('tls.trustBundle.name', under('tls.trustBundle', 'kind', 'key')),
  {
    keys: ['tls.oldCaIdleMinutes'],
    when: { 'tls.mode': ['plain', 'server'] },
    text: 'unless tls.mode is mutual',
  },
  {
    keys: under(
      'tls',
      'caGeneration',
      'certificateGeneration',
      'extraSans',
      'trustBundle.name',
      'pinIssuer',
    ),
    when: { 'tls.mode': ['plain'] },
    text: 'with tls.mode: plain',
  },
  {
    keys: under('storage', 'class', 'generation', 'labels', 'annotations'),
    when: { 'storage.ephemeral': [true] },
    text: 'with storage.ephemeral',
  },
  needsEnabled(
    'backup',
    'schedule',
    'destination',
    'retention',
    'encryption',
    'allowShorterRetention',
    'allowUnencrypted',
    'retiredKeys',
    'compression',
    'verify',
    'maxAgeHours',
    'secondary.destination',
  ),
  {
    keys: under(
      'backup.secondary',
      'schedule',
      'retention',
      'encryption',
      'compression',
      'maxAgeHours',
    ),
    when: { 'backup.secondary.destination.kind': ['none'] },
    text: 'unless backup.secondary.destination.kind is set',
  },
  needsFlag('backup.continuous', ['backup.archive']),
  needsText('audit.path', under('audit', 'mode', 'maxFiles', 'policy')),
  needsEnabled('disruptionBudget', 'maxUnavailable'),
  needsEnabled('memberServices', 'type', 'annotations'),
  needsEnabled('networkPolicy', 'defaultDeny', 'clients'),
  needsFlag('networkPolicy.defaultDeny', ['networkPolicy.egress']),
  needsEnabled('monitoring.serviceMonitor', 'interval', 'labels'),
  needsEnabled('monitoring.prometheusRule', 'runbookBase', 'labels'),
  needsEnabled('monitoring.dashboard', 'labels'),
  {
    keys: under(
      'monitoring',
      'prometheusRule.runbookBase',
      'prometheusRule.labels',
      'dashboard.labels',
    ),
    when: { 'monitoring.serviceMonitor.enabled': [false], 'monitoring.scrapedOtherwise': [false] },
    text: 'unless monitoring.serviceMonitor.enabled or monitoring.scrapedOtherwise is true',
  },
];

export const valueAt = (config: ClusterConfig, path: string): unknown =>
  path.split('.').reduce<unknown>((section, key) => Reflect.get(Object(section), key), config);

export function noEffectWarnings(config: ClusterConfig): string[] {
  const defaults = clusterShape.parse({});
  const isSet = (key: string) => !isDeepStrictEqual(valueAt(config, key), valueAt(defaults, key));
  return NO_EFFECT.filter(({ when }) =>
    Object.entries(when).every(([key, values]) => values.includes(valueAt(config, key))),
  ).flatMap(({ keys, text }) => keys.filter(isSet).map((key) => `${key}: has no effect ${text}`));
}
