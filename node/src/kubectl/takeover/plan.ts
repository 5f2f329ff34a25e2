// Checks an etcd, and describes its takeover. Nothing here changes the cluster.
import { messageOf, present } from '../../base/index.ts';
import { assertNoObstacles, type Takeover } from './context.ts';
import { credentialObstacles } from './certificates.ts';
import { accessOf, loginSecret, readCredentials, type Credentials } from './credentials.ts';
import { podNames, readInstallation, type Installation } from './installation.ts';
import { Members, healthObstacles, type MemberState } from './members.ts';
import { missingPermissions, obstaclesOf } from './obstacles.ts';
import type { TakeoverRecord } from './record.ts';
import { binnacleSelector, selectingObjects } from './relabel.ts';
import { isFor, matches, selectorsOf, titleOf, type SelectingObject } from './selectors.ts';
import { valuesFor } from './values.ts';

const OLD_VERSION = /^([012]\.|3\.[0-4]\.)/;

export interface Plan {
  readonly record: TakeoverRecord;
  readonly credentials: Credentials;
  readonly members: Members;
  readonly lines: readonly string[];
}

/** @throws Problem with every obstacle that was found */
export async function planTakeover(takeover: Takeover): Promise<Plan> {
  const { name, kubectl, clientSecret } = takeover;
  const heading = `Cannot take over ${name}. Nothing was changed.`;
  const installation = await readInstallation(kubectl, name);
  const { set, template } = installation;
  assertNoObstacles(heading, [
    ...obstaclesOf(installation),
    ...(await missingPermissions(kubectl)),
  ]);

  const credentials = await readCredentials(kubectl, name, template, clientSecret);
  assertNoObstacles(heading, await credentialObstacles(installation, credentials, new Date()));

  const access = await accessOf(name, credentials.mode, (one) => credentials.secrets.get(one));
  const members = new Members(takeover, access);
  const pods = podNames(name, set.spec.replicas);
  const states = await members.states(pods).catch((error: unknown) => {
    const remedy = `If the root password is not the chart's, put it into the Secret ${loginSecret(name)}, with the keys username and password`;
    assertNoObstacles(heading, [`The check failed: ${messageOf(error)}. ${remedy}`]);
    return [];
  });
  assertNoObstacles(heading, [...healthObstacles(states, pods), ...versionObstacles(states)]);

  const record: TakeoverRecord = {
    direction: 'forward',
    members: set.spec.replicas,
    tlsMode: credentials.mode,
    etcdVersion: states.map(minorVersionOf).sort()[0] ?? '',
    release: present(installation.release, 'an installation without a release has an obstacle'),
    etcdSelector: set.spec.selector.matchLabels ?? {},
    hasDisasterRecovery: template.isOn('ETCD_DISASTER_RECOVERY'),
    values: valuesFor(installation, credentials),
  };
  const objects = await selectingObjects(kubectl);
  const lines = [
    ...stepsOf(name, record, credentials, objects),
    ...warningsOf(installation, record, objects).map((text) => `Warning: ${text}.`),
  ];
  return { record, credentials, members, lines };
}

const minorVersionOf = ({ version }: MemberState): string => version.split('.', 2).join('.');

const versionObstacles = (states: readonly MemberState[]): string[] =>
  states
    .filter(({ version }) => OLD_VERSION.test(version))
    .map(({ pod, version }) => `${pod} runs etcd ${version}. Upgrade it to 3.5 or later first`);

function stepsOf(
  name: string,
  { members, etcdVersion, tlsMode, release, etcdSelector }: TakeoverRecord,
  { secrets }: Credentials,
  objects: readonly SelectingObject[],
): string[] {
  const changed = objects
    .filter((object) => selectorsOf(object).some(({ labels }) => isFor(labels, etcdSelector)))
    .map(titleOf);
  const steps = [
    'Save a snapshot.',
    ...(secrets.size > 0
      ? [`Copy the credentials to these Secrets: ${[...secrets.keys()].join(', ')}.`]
      : []),
    `Delete StatefulSet ${name}, but not its pods. Until your upgrade, nothing recreates a lost pod.`,
    `Give the pods Binnacle's labels, and change the selectors of: ${changed.join(', ')}.`,
    `Wait for you to upgrade the Helm release ${release.name}.`,
    'Replace one follower, and make it the leader. It replaces the other members, one at a time.',
  ];
  return [
    `${name} has ${members} healthy members of etcd ${etcdVersion}, in TLS mode ${tlsMode}. The plan:`,
    ...steps.map((step, at) => `  ${at + 1}. ${step}`),
  ];
}

export function warningsOf(
  { name, pods, template }: Installation,
  { etcdSelector, release, tlsMode }: TakeoverRecord,
  objects: readonly SelectingObject[],
): string[] {
  const before = pods[0]?.metadata.labels;
  const after = { ...before, ...binnacleSelector(name) };
  const warnings = objects.flatMap((object) => {
    const lost = selectorsOf(object)
      .map(({ labels }) => labels)
      .filter((labels) => matches(labels, before) && !matches(labels, after));
    if (lost.some((labels) => !isFor(labels, etcdSelector)))
      return `${titleOf(object)} selects the pods by labels that will change, and may select other pods too, so it is not changed. Make it select app.kubernetes.io/name=binnacle too`;
    const owner = object.metadata.annotations?.['meta.helm.sh/release-name'];
    if (lost.length === 0 || owner === release.name) return [];
    return `${titleOf(object)} is not part of the release. Change its selector in your own manifest too`;
  });
  if (template.container.envFrom?.length)
    warnings.push('the variables in extraEnvVarsCM and extraEnvVarsSecret are not carried over');
  if (tlsMode !== 'plain')
    warnings.push('nothing renews the copied certificates, so update them before they expire');
  return warnings;
}
