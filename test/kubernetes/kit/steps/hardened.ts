// A namespace with the policies of a regulated cluster. Pod Security "restricted" applies to every test.
import assert from 'node:assert/strict';
import {
  denyAll,
  isAllowed,
  type Policy,
} from '../../../../infra/objects/testing/network-policies.ts';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { ConnectionLog } from '../connections.ts';
import type { Config } from '../installation.ts';
import type { Kubectl } from '../kubectl.ts';
import type { S3Server } from '../s3.ts';
import type { Step } from '../step.ts';
import { backUp } from './backup.ts';
import { rotations } from './rotate.ts';

const LIMIT_MS = 10 * 60_000;
const SECRET = 's3-credentials';
const RULES = {
  probes: 'has(c.livenessProbe) && has(c.readinessProbe)',
  limits:
    "has(c.resources.limits) && 'cpu' in c.resources.limits && 'memory' in c.resources.limits",
  registry: "c.image.startsWith('localhost/')",
};
/** Where each kind has its pod spec. As on AKS Automatic, workloads are rejected, not only their pods. */
const SPECS = [
  ['', ['pods'], 'object.spec'],
  ['apps', ['deployments', 'statefulsets'], 'object.spec.template.spec'],
  ['batch', ['jobs'], 'object.spec.template.spec'],
  ['batch', ['cronjobs'], 'object.spec.jobTemplate.spec.template.spec'],
] as const;

function admissionPolicies(namespace: string): object[] {
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': namespace } };
  return SPECS.flatMap(([group, resources, spec]) => {
    const metadata = { name: `${namespace}-${resources[0]}` };
    const rule = {
      apiGroups: [group],
      apiVersions: ['v1'],
      operations: ['CREATE', 'UPDATE'],
      resources,
    };
    const validations = Object.entries(RULES).map(([message, check]) => ({
      expression: `${spec}.containers.all(c, ${check})`,
      message,
    }));
    return [
      {
        apiVersion,
        kind: 'ValidatingAdmissionPolicy',
        metadata,
        spec: { matchConstraints: { namespaceSelector, resourceRules: [rule] }, validations },
      },
      {
        apiVersion,
        kind: 'ValidatingAdmissionPolicyBinding',
        metadata,
        spec: { policyName: metadata.name, validationActions: ['Deny'] },
      },
    ];
  });
}

async function harden(kubectl: Kubectl, { credentials }: S3Server): Promise<void> {
  const core = (kind: string, name: string, body: object) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name },
    ...body,
  });
  const hard = {
    pods: 14,
    'requests.cpu': 2,
    'limits.cpu': 14,
    'requests.memory': '4Gi',
    'limits.memory': '24Gi',
    persistentvolumeclaims: 6,
  };
  await kubectl.apply(
    ...admissionPolicies(kubectl.namespace),
    denyAll(kubectl.namespace),
    core('ResourceQuota', 'quota', { spec: { hard } }),
    core('LimitRange', 'range', {
      spec: { limits: [{ type: 'Container', min: { cpu: '50m', memory: '64Mi' } }] },
    }),
    core('Secret', SECRET, { stringData: credentials }),
  );
  const isEnforced = async () => {
    const { stderr } = await kubectl.try([
      'create',
      'deployment',
      'x',
      '--image=localhost/x',
      '--dry-run=server',
    ]);
    return stderr.includes('probes') || undefined;
  };
  await eventually('the admission policies', isEnforced, LIMIT_MS);
}

const STEPS: readonly Omit<Step, 'group'>[] = [
  { title: 'backup', withoutFailures: true, run: async (kit) => void (await backUp(kit)) },
  ...[5, 3].map((members): Omit<Step, 'group'> => ({
    title: `scale to ${members}`,
    async run(kit) {
      await kit.configure({ members }, LIMIT_MS);
      await kit.settled(members, LIMIT_MS);
    },
  })),
  ...rotations.slice(1),
  {
    title: 'new volumes',
    withoutFailures: true,
    run: (kit) => kit.configure({ storage: { generation: 3 } }, LIMIT_MS),
  },
];

export function hardened(s3: S3Server) {
  let log: ConnectionLog | undefined;
  const { bucket, endpoint } = s3;
  const config: Config = {
    resources: { limits: { cpu: '1' } },
    reconcile: { resources: { limits: { cpu: '1' } } },
    networkPolicy: { defaultDeny: true },
    // As when a cluster is installed again from the values of one whose volumes were replaced.
    storage: { generation: 2 },
    backup: {
      enabled: true,
      continuous: true,
      destination: { kind: 's3', s3: { bucket, endpoint, credentialsSecret: SECRET } },
    },
  };
  const connections: Omit<Step, 'group'> = {
    title: 'the NetworkPolicies allow every connection that the pods opened',
    async run({ kubectl }) {
      const policies = await kubectl.list<Policy>('networkpolicies', '');
      const all = (await log?.from(kubectl.namespace)) ?? [];
      const sources = new Set(
        all.map(({ from }) => from.pod?.labels['app.kubernetes.io/component']),
      );
      for (const source of ['member', 'reconciler', 'backup', 'archive'])
        assert.ok(sources.has(source), `no connection from ${source} was seen`);
      assert.deepEqual(
        all.filter((one) => !isAllowed(policies, one)),
        [],
      );
      console.log(`  ${all.length} distinct connections`);
    },
  };
  return {
    config,
    async prepare(kubectl: Kubectl): Promise<void> {
      await harden(kubectl, s3);
      log = new ConnectionLog(kubectl);
    },
    steps: [...STEPS, connections].map((step): Step => ({ ...step, group: 'hardened' })),
  };
}
