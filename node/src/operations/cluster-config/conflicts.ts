// Settings that require or exclude each other. Each rule is an error. The chart reads the same
// table, and infra/chart/testing/conflicts.ts derives a test case from each rule. Rules that need
// arithmetic or a lookup are in checks.ts and backup-checks.ts, and again in the chart's templates.
import { valueAt } from './no-effect.ts';
import type { ClusterConfig } from './shape.ts';

type Value = string | number | boolean;

/** A key has this value, or any other. */
export type Condition = { readonly is: Value } | { readonly isNot: Value };

export interface Conflict {
  /** The settings are invalid if all of these hold. */
  readonly when: Readonly<Record<string, Condition>>;
  /** The key that the error is reported for. */
  readonly key: string;
  /** `{KEY}` stands for the value of a key in `when`. */
  readonly message: string;
}

const is = (value: Value): Condition => ({ is: value });
const isNot = (value: Value): Condition => ({ isNot: value });
const SET = isNot('');
const UNSET = is('');

const TLS: readonly Conflict[] = [
  ...['serverSecret', 'peerSecret', 'clientSecret'].map((name) => ({
    when: {
      'tls.issuer': is('provided'),
      'tls.mode': isNot('plain'),
      [`tls.provided.${name}`]: UNSET,
    },
    key: `tls.provided.${name}`,
    message:
      'is required with issuer: provided; set it to a Secret with tls.crt, tls.key and ca.crt',
  })),
  ...[
    { 'tls.issuer': is('provided') },
    { 'tls.issuer': is('cert-manager'), 'tls.certManager.issuerName': SET },
  ].map((ownCa) => ({
    when: { ...ownCa, 'tls.caGeneration': isNot(1) },
    key: 'tls.caGeneration',
    message:
      'has no effect with your own CA; set it to 1. Replace the CA at its source, and Binnacle rotates to it',
  })),
  {
    when: { 'tls.issuer': is('provided'), 'tls.certificateGeneration': isNot(1) },
    key: 'tls.certificateGeneration',
    message:
      'has no effect with issuer: provided; set it to 1, and put new certificates in your Secrets',
  },
];

/** The kind of destination that each key belongs to. */
const KIND_OF = {
  'volume.existingClaim': 'volume',
  's3.bucket': 's3',
  'azure.account': 'azure',
  'azure.container': 'azure',
  'gcs.bucket': 'gcs',
  path: 'directory',
} as const;

type Place = keyof typeof KIND_OF;

const ALL_PLACES = Object.keys(KIND_OF) as Place[]; // Object.keys loses the key type

const requiredByKind = (section: string, place: Place): Conflict => ({
  when: {
    [`${section}.destination.kind`]: is(KIND_OF[place]),
    [`${section}.destination.${place}`]: UNSET,
  },
  key: `${section}.destination.${place}`,
  message: `is required with kind: ${KIND_OF[place]}`,
});

const ofAnotherKind = (section: string, place: Place): Conflict => ({
  when: {
    [`${section}.destination.kind`]: isNot(KIND_OF[place]),
    [`${section}.destination.${place}`]: SET,
  },
  key: `${section}.destination.${place}`,
  message: `has no effect with kind: {${section}.destination.kind}; set kind: ${KIND_OF[place]}, or remove it`,
});

/** Each of these keys is set if, and only if, the destination is of its kind. */
const matchKind = (section: string, places: readonly Place[]): Conflict[] =>
  places.flatMap((place) => [requiredByKind(section, place), ofAnotherKind(section, place)]);

const kmsKeyWithoutKms = (section: string): Conflict => ({
  when: {
    [`${section}.destination.s3.serverSideEncryption`]: isNot('aws:kms'),
    [`${section}.destination.s3.kmsKeyId`]: SET,
  },
  key: `${section}.destination.s3.kmsKeyId`,
  message: 'has no effect unless serverSideEncryption is aws:kms',
});

const twoKeys = (section: string): Conflict => ({
  when: { [`${section}.encryption.secret`]: SET, [`${section}.encryption.keyFile`]: SET },
  key: `${section}.encryption.keyFile`,
  message:
    'cannot be combined with secret; to use several keys, put them in one of the two, one per line',
});

/** Limits rules to the settings in which `when` also holds. */
const onlyIf = (when: Conflict['when'], rules: readonly Conflict[]): Conflict[] =>
  rules.map((rule) => ({ ...rule, when: { ...when, ...rule.when } }));

/** These apply only while the first destination is in use. */
const DESTINATION: readonly Conflict[] = [
  {
    ...ofAnotherKind('backup', 's3.bucket'),
    key: 'backup.destination.kind',
    message:
      'is {backup.destination.kind}, but s3.bucket is set; set kind: s3 or remove the bucket',
  },
  {
    ...ofAnotherKind('backup', 'volume.existingClaim'),
    key: 'backup.destination.kind',
    message:
      'is {backup.destination.kind}, but volume.existingClaim is set; set kind: volume or remove the claim',
  },
  requiredByKind('backup', 's3.bucket'),
  ...onlyIf({ 'backup.destination.kind': is('s3') }, [kmsKeyWithoutKms('backup')]),
  ...matchKind('backup', ['azure.account', 'azure.container', 'gcs.bucket']),
];

const BACKUP: readonly Conflict[] = [
  {
    when: { 'backup.waitForRestore': is(true), 'backup.enabled': is(false) },
    key: 'backup.waitForRestore',
    message: 'requires a destination to restore from; set backup.enabled: true',
  },
  {
    when: { 'backup.waitForRestore': is(true), 'backup.startEmpty': is(true) },
    key: 'backup.startEmpty',
    message: 'cannot be combined with backup.waitForRestore; remove one of them',
  },
  ...onlyIf({ 'backup.enabled': is(true) }, DESTINATION),
  ...onlyIf({ 'backup.continuous': is(true) }, DESTINATION),
  ...matchKind('backup', ['path']),
  twoKeys('backup'),
  ...matchKind('backup.secondary', ALL_PLACES),
  kmsKeyWithoutKms('backup.secondary'),
  twoKeys('backup.secondary'),
];

/** The value of each key of `bootstrap.from` that selects a point, while it selects none. */
const NO_SELECTION = { name: '', time: '', revision: 0 };

/** Exactly these keys select a point. */
const severalSelectors = (...names: string[]): Conflict => ({
  when: Object.fromEntries(
    Object.entries(NO_SELECTION).map(([name, none]) => [
      `bootstrap.from.${name}`,
      names.includes(name) ? isNot(none) : is(none),
    ]),
  ),
  key: 'bootstrap.from',
  message: `sets ${names.join(' and ')}; set only one of name, time and revision`,
});

const BOOTSTRAP: readonly Conflict[] = [
  twoKeys('bootstrap.from'),
  ...matchKind('bootstrap.from', ALL_PLACES),
  ...Object.entries({ ...NO_SELECTION, cluster: '', timeline: '' }).map(([name, none]) => ({
    when: {
      'bootstrap.from.destination.kind': is('none'),
      [`bootstrap.from.${name}`]: isNot(none),
    },
    key: 'bootstrap.from.destination.kind',
    message:
      'is none, so the cluster would start empty; set it to backup, volume, s3, azure, gcs or directory',
  })),
  severalSelectors('name', 'time'),
  severalSelectors('name', 'revision'),
  severalSelectors('time', 'revision'),
  severalSelectors('name', 'time', 'revision'),
];

const FOLLOWS = { 'standby.from.destination.kind': isNot('none') };

const STANDBY: readonly Conflict[] = [
  twoKeys('standby.from'),
  ...matchKind('standby.from', ALL_PLACES),
  ...['cluster', 'timeline'].map((name) => ({
    when: { 'standby.from.destination.kind': is('none'), [`standby.from.${name}`]: SET },
    key: 'standby.from.destination.kind',
    message:
      'is none, so the cluster would not be a standby; set it to backup, volume, s3, azure, gcs or directory',
  })),
  {
    when: { 'standby.stepDownFor': SET, 'backup.continuous': is(false) },
    key: 'standby.stepDownFor',
    message: 'requires the archive that the standby follows; set backup.continuous: true',
  },
  {
    when: { 'standby.promote': is('detached'), 'standby.from.destination.kind': is('none') },
    key: 'standby.promote',
    message: 'is detached, but the cluster has no source; set standby.from, or set promote: none',
  },
  {
    when: {
      'standby.promote': is('planned'),
      'standby.from.destination.kind': is('none'),
      'standby.stepDownFor': UNSET,
    },
    key: 'standby.promote',
    message: 'is planned, but the cluster has no source; set standby.from, or set promote: none',
  },
  {
    when: { ...FOLLOWS, 'bootstrap.from.destination.kind': isNot('none') },
    key: 'bootstrap.from',
    message: 'cannot be combined with standby.from, which provides the data; remove one of them',
  },
  {
    when: { ...FOLLOWS, 'backup.waitForRestore': is(true) },
    key: 'backup.waitForRestore',
    message: 'cannot be combined with standby.from, which provides the data; remove one of them',
  },
];

/** Wherever the cluster runs. */
export const CONFLICTS: readonly Conflict[] = [
  {
    when: { stopped: is(true), 'storage.ephemeral': is(true) },
    key: 'stopped',
    message:
      'would delete the data, because storage.ephemeral is true; set it to false, or uninstall the cluster',
  },
  ...TLS,
  ...BACKUP,
  ...BOOTSTRAP,
  ...STANDBY,
];

/** Only where the cluster runs in pods. */
export const POD_CONFLICTS: readonly Conflict[] = [
  {
    when: { 'backup.continuous': is(true), 'backup.enabled': is(false) },
    key: 'backup.continuous',
    message: 'needs a destination to archive to: set backup.enabled',
  },
  ...['bootstrap', 'standby'].map((section) => ({
    when: { [`${section}.from.destination.kind`]: is('backup'), 'backup.enabled': is(false) },
    key: `${section}.from.destination.kind`,
    message: 'is backup, but backups are disabled; set backup.enabled, or name another destination',
  })),
  {
    when: {
      'standby.from.destination.kind': is('backup'),
      'backup.destination.kind': is('volume'),
      'backup.destination.volume.existingClaim': UNSET,
    },
    key: 'standby.from.destination.kind',
    message:
      "is backup, but only this cluster writes to the default backup volume; name the source's destination",
  },
  {
    when: {
      'backup.enabled': is(true),
      'backup.continuous': is(true),
      'backup.destination.kind': is('volume'),
      'backup.destination.volume.existingClaim': UNSET,
    },
    key: 'backup.continuous',
    message:
      'cannot use the default backup volume, which is ReadWriteOnce: the archiver and the backup Jobs may run on different nodes. Set backup.destination.kind: s3, azure or gcs, or name a ReadWriteMany claim in backup.destination.volume.existingClaim',
  },
];

export const holds = (condition: Condition, value: unknown): boolean =>
  'is' in condition ? value === condition.is : value !== condition.isNot;

/** Several rules can stand for the alternatives of one error, which is reported once. */
export function conflictsIn(
  config: ClusterConfig,
  rules: readonly Conflict[],
): [key: string, message: string][] {
  const found = new Map<string, [string, string]>();
  for (const { when, key, message } of rules) {
    const conditions = Object.entries(when);
    if (!conditions.every(([path, condition]) => holds(condition, valueAt(config, path)))) continue;
    const text = message.replace(/\{([\w.]+)\}/g, (_, path: string) =>
      String(valueAt(config, path)),
    );
    found.set(`${key}: ${text}`, [key, text]);
  }
  return [...found.values()];
}
