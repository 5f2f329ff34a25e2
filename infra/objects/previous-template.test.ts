// A backup that runs with the members' previous settings gets the pod that those settings define.
import { expect, test } from 'vitest';
import {
  clusterSchema,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { withPreviousSettings } from '../../node/src/operations/kubernetes/index.ts';
import { backupCronJob, secondaryCronJob } from './jobs.ts';
import { memberTemplate } from './stateful-set.ts';

const mounting = (secretName: string, mountPath = '/key') => ({
  extraVolumes: [{ name: secretName, secret: { secretName } }],
  extraVolumeMounts: [{ name: secretName, mountPath }],
});
const memory = (amount: string) => ({ requests: { memory: amount }, limits: { memory: amount } });

const WORKING: ClusterConfigInput = {
  image: { tag: 'good', pullSecrets: ['registry'] },
  resources: memory('1Gi'),
  placement: { tolerations: [{ key: 'database', operator: 'Exists' }] },
  sidecars: [{ name: 'agent', image: 'agent' }],
  initContainers: [{ name: 'prepare', image: 'agent' }],
  extraEnv: [{ name: 'PROXY', value: 'good' }],
  ...mounting('good'),
  backup: {
    enabled: true,
    secondary: { destination: { kind: 's3', s3: { bucket: 'second' } } },
  },
};

const setupOf = (input: ClusterConfigInput) =>
  ({ config: clusterSchema.parse(input), namespace: 'db', managedBy: 'Helm' }) as const;

function podsAfter(change: ClusterConfigInput, cronJob = backupCronJob) {
  const [before, after] = [setupOf(WORKING), setupOf({ ...WORKING, ...change })];
  const set = { metadata: {}, spec: { template: memberTemplate(after) } };
  const revision = { metadata: {}, data: { spec: { template: memberTemplate(before) } } };
  const { template } = cronJob(after).spec.jobTemplate.spec!;
  return {
    actual: withPreviousSettings(template, set as never, revision as never),
    working: cronJob(before).spec.jobTemplate.spec!.template,
  };
}

test.each<ClusterConfigInput>([
  { image: { tag: 'nope', pullPolicy: 'Never' } },
  { placement: { nodeSelector: { pool: 'none' }, priorityClassName: 'absent' } },
  { podSpec: { schedulerName: 'absent', securityContext: { runAsUser: 1 } } },
  { podAnnotations: { inject: 'broken' }, commonLabels: { team: 'none' } },
  {
    extraEnv: [
      { name: 'PROXY', value: 'bad' },
      { name: 'NODE_OPTIONS', value: '--bad' },
    ],
  },
  mounting('absent'),
  mounting('absent', '/other'),
  { resources: memory('900Gi') },
  { sidecars: [], initContainers: [], extraFlags: ['--only-for-members'] },
])('%j is undone', (change) => {
  for (const cronJob of [backupCronJob, secondaryCronJob]) {
    const { actual, working } = podsAfter(change, cronJob);
    expect(actual).toEqual(working);
  }
});

test('a low memory limit is undone, and the request does not grow', () => {
  expect(
    podsAfter({ resources: memory('256Mi') }).actual.spec?.containers[0]?.resources,
  ).toMatchObject({
    requests: { memory: '256Mi' },
    limits: { memory: '1Gi' },
  });
});

test("the backup's own settings stay as they are deployed", () => {
  const backup = { enabled: true, encryption: { secret: 'new-key' }, resources: memory('2Gi') };
  const { actual } = podsAfter({ image: { tag: 'nope' }, resources: memory('256Mi'), backup });
  expect(JSON.stringify(actual)).toContain('new-key');
  expect(actual.spec?.containers[0]).toMatchObject({
    image: expect.stringContaining('good'),
    resources: memory('2Gi'),
  });
});
