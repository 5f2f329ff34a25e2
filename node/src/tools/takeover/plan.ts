// Checks an etcd, and describes its takeover. Nothing here changes the cluster.
import { stringify } from 'yaml';
import { messageOf } from '../../foundation/base/index.ts';
import { convertTls, hasPeerTls, tlsModeOf } from './certificates.ts';
import { Upgrade, lostProtections, mismatches } from './comparison.ts';
import { assertAccepted, assertNoObstacles, type Takeover } from './context.ts';
import { convert } from './conversion/index.ts';
import { snapshotClaimOf } from './conversion/objects.ts';
import { loginSecret, readCopies, tokenSecret, type Contents } from './credentials.ts';
import { idOf, nestedAt, type Conversion } from './findings.ts';
import {
  etcdSelectorOf,
  podNames,
  readInstallation,
  readOtherSelectors,
  type Installation,
} from './installation.ts';
import { lostSelectors } from './lost-selectors.ts';
import { Members, healthObstacles, type MemberState } from './members.ts';
import { missingPermissions, obstaclesOf, toolFindings } from './obstacles.ts';
import type { TakeoverRecord } from './record.ts';
import { rehearse } from './rehearsal.ts';
import { isFor, selectorsOf } from './selectors.ts';
import { writeValues } from './values-file.ts';

const OLD_VERSION = /^([012]\.|3\.[0-4]\.)/;
/** With fewer members, the cluster stops while one is replaced. */
const ROLLING_MEMBERS = 3;

export interface Plan {
  readonly record: TakeoverRecord;
  readonly secrets: ReadonlyMap<string, Contents>;
  /** The claim with Bitnami's snapshots, which Helm must not delete. */
  readonly snapshotClaim: string | undefined;
  readonly lines: readonly string[];
}

/**
 * Writes the file of values.
 * @throws Problem with every obstacle, or else with every finding that is not accepted
 */
export async function planTakeover(takeover: Takeover): Promise<Plan> {
  const { name, kubectl } = takeover;
  const heading = `Cannot take over ${name}. Nothing was changed.`;
  const installation = await readInstallation(kubectl, name);
  const { set, template, release } = installation;
  const secrets = await readCopies(kubectl, name, template);
  assertNoObstacles(heading, [
    ...obstaclesOf(installation),
    ...tokenObstacles(secrets.get(tokenSecret(name))),
    ...(await missingPermissions(kubectl)),
  ]);

  const hasLogin = secrets.has(loginSecret(name));
  const tls = await convertTls(takeover, installation, hasLogin);
  const selectors = lostSelectors(installation, await readOtherSelectors(kubectl));
  const { values, findings, notes } = convert(
    installation,
    tls,
    selectors,
    parentLogin(installation, hasLogin),
  );
  const text = stringify(nestedAt(release?.path ?? [], values), {
    version: '1.1',
    aliasDuplicateObjects: false,
  });
  await writeValues(takeover, text);

  const upgrade = await rehearse(takeover, installation).then(
    (objects) => new Upgrade(name, objects),
    (error: unknown) => assertNoObstacles(heading, [messageOf(error)]) as never, // it throws
  );
  // The user may have added an object to extraDeploy.
  const kept = new Set(upgrade.objects.map(idOf));
  const open = [
    ...toolFindings(installation),
    ...findings.filter((finding) => !(finding.isDeleted && kept.has(finding.name))),
    ...lostProtections(installation, upgrade),
  ];
  assertAccepted(takeover, heading, open);

  const states = await healthyMembers(takeover, heading, podNames(name, set.spec.replicas));
  const databaseBytes = Math.max(...states.map((state) => state.databaseBytes));
  assertNoObstacles(heading, mismatches(installation, upgrade, values, databaseBytes));
  const record: TakeoverRecord = {
    direction: 'forward',
    members: set.spec.replicas,
    tlsMode: tlsModeOf(template),
    hasPeerTls: hasPeerTls(template),
    needsOutage: tls.needsOutage || set.spec.replicas < ROLLING_MEMBERS,
    etcdVersion: states.map(minorVersionOf).sort()[0] ?? '',
    ...(release && {
      release: { name: release.name, revision: release.revision, alias: release.path.join('.') },
    }),
    isDeployedByTool: toolFindings(installation).length > 0,
    etcdSelector: etcdSelectorOf(installation),
    hasDisasterRecovery: template.isOn('ETCD_DISASTER_RECOVERY'),
    clientSecret: takeover.clientSecret,
    values: text,
  };
  const lines = [
    ...stepsOf(installation, record, [...secrets.keys()]),
    ...notes.map((note) => `Note: ${note}.`),
    ...open.map((finding) => `Accepted: ${finding.name}: ${finding.text}.`),
  ];
  return { record, secrets, snapshotClaim: snapshotClaimOf(installation), lines };
}

const tokenObstacles = (keys: Contents = {}): string[] =>
  Object.values(keys).some((bytes) => bytes.length === 0)
    ? [
        'The key in ETCD_AUTH_TOKEN is not in a Secret, so it cannot be kept. Use auth.token.privateKey.existingSecret first',
      ]
    : [];

/** As a subchart, the chart accepts a root password only for data that has its user already. */
const parentLogin = ({ release }: Installation, hasLogin: boolean): Conversion =>
  hasLogin && release?.path.length ? { values: { auth: { rbac: { takenOver: true } } } } : {};

async function healthyMembers(takeover: Takeover, heading: string, pods: readonly string[]) {
  const states = await new Members(takeover).states(pods).catch((error: unknown) => {
    const reason = messageOf(error);
    const remedy = /authentication failed|user name is empty|permission denied/.test(reason)
      ? `Put the root password into the Secret ${loginSecret(takeover.name)}, with the keys username and password`
      : 'Check that the cluster is healthy, and try again';
    assertNoObstacles(heading, [`The check failed: ${reason}. ${remedy}`]);
    return [];
  });
  const tooOld = states
    .filter(({ version }) => OLD_VERSION.test(version))
    .map(({ pod, version }) => `${pod} runs etcd ${version}. Upgrade it to 3.5 or later first`);
  assertNoObstacles(heading, [...healthObstacles(states, pods), ...tooOld]);
  return states;
}

const minorVersionOf = ({ version }: MemberState): string => version.split('.', 2).join('.');

function stepsOf(
  { name, selecting }: Installation,
  record: TakeoverRecord,
  secrets: readonly string[],
): string[] {
  const { members, etcdVersion, tlsMode, release, etcdSelector, needsOutage } = record;
  const changed = selecting
    .filter((object) => selectorsOf(object).some((selector) => isFor(selector, etcdSelector)))
    .map(idOf);
  const steps = [
    'Save a snapshot.',
    ...(secrets.length > 0
      ? [`Copy the credentials to these Secrets: ${secrets.join(', ')}.`]
      : []),
    `Delete StatefulSet ${name}, but not its pods or volumes. Until your upgrade, nothing recreates a lost pod.`,
    `Give the pods Binnacle's labels, and change the selectors of: ${changed.join(', ')}.`,
    `Wait for you to upgrade ${release ? `the Helm release ${release.name}` : 'the installation'}, and try the new pod template.`,
    needsOutage
      ? 'Replace all members at once. THIS IS AN OUTAGE of about half a minute.'
      : 'Replace one follower, and make it the leader. Then replace the other members, one at a time.',
  ];
  return [
    `${name} has ${members} healthy ${members === 1 ? 'member' : 'members'} of etcd ${etcdVersion}, in TLS mode ${tlsMode}. The plan:`,
    ...steps.map((step, at) => `  ${at + 1}. ${step}`),
  ];
}
