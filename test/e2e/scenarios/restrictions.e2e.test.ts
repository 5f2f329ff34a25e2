// Clusters that restrict a tenant further.
import assert from 'node:assert/strict';
import {
  denyAll,
  isAllowed,
  type Policy,
} from '../../../infra/objects/testing/network-policies.ts';
import { ConnectionLog } from '../cluster/connections.ts';
import { enforceNetworkPolicies, startOutsider } from '../cluster/enforcement.ts';
import { cluster } from '../cluster/kind.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { admissionPolicy, writesOf } from '../cluster/policies.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { archiveInS3, backUp, rotateCa } from '../store/operations.ts';

const CONTAINER_RULES = {
  probes: 'has(c.livenessProbe) && has(c.readinessProbe)',
  limits:
    "has(c.resources.limits) && 'cpu' in c.resources.limits && 'memory' in c.resources.limits",
  registry: "c.image.startsWith('localhost/')",
};

/** As on AKS Automatic, workloads are rejected, not only their pods. */
const POD_SPECS = {
  pods: 'object.spec',
  deployments: 'object.spec.template.spec',
  statefulsets: 'object.spec.template.spec',
  jobs: 'object.spec.template.spec',
  cronjobs: 'object.spec.jobTemplate.spec.template.spec',
};

async function harden(namespace: Namespace): Promise<void> {
  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': namespace.namespace } };
  for (const [kind, spec] of Object.entries(POD_SPECS)) {
    const rules = Object.entries(CONTAINER_RULES).map(
      ([name, rule]) => [name, `${spec}.containers.all(c, ${rule})`] as const,
    );
    await cluster.apply(
      ...admissionPolicy(
        `hardened-${kind}`,
        { namespaceSelector, resourceRules: writesOf([kind]) },
        Object.fromEntries(rules),
      ),
    );
  }
  await namespace.apply(denyAll(namespace.namespace));
  await namespace.add('ResourceQuota', 'cpu', { spec: { hard: { 'limits.cpu': 14 } } });
  await namespace.add('LimitRange', 'range', {
    spec: { limits: [{ type: 'Container', min: { cpu: '50m', memory: '64Mi' } }] },
  });
  await until('the policies', () =>
    assert.rejects(
      namespace.run('create', 'deployment', 'x', '--image=localhost/x', '--dry-run=server'),
      /probes/,
    ),
  );
}

scenario(
  'operate under the policies of a regulated cluster',
  { all: ['helm'], disruptsNodes: true },
  async (db) => {
    const { namespace } = db;
    db.use(await enforceNetworkPolicies());
    const outsiderReaches = await startOutsider(namespace);
    await harden(namespace);
    await using log = new ConnectionLog();
    await db.install({
      resources: { limits: { cpu: '1' } },
      reconcile: { resources: { limits: { cpu: '1' } } },
      networkPolicy: { defaultDeny: true },
      // As when a cluster is installed again from the values of one whose volumes were replaced.
      storage: { generation: 2 },
      backup: (await archiveInS3(db)).backup,
    });
    await backUp(db);
    await db.change({ members: 5 });
    await db.change({ members: 3 });
    await rotateCa(db);
    await namespace.runCronJob('binnacle-reconcile');
    await db.change({ storage: { generation: 3 } });

    // A client that retries could hide a denied connection, and so could a pod's first seconds, in
    // which some networks do not restrict it yet.
    const policies = await namespace.list<Policy>('networkpolicies');
    const connections = log.from(namespace.namespace);
    const sources = connections.map(({ from }) => from.pod?.labels['app.kubernetes.io/component']);
    for (const source of ['member', 'reconciler', 'backup', 'archive'])
      assert.ok(sources.includes(source), source);
    assert.deepEqual(
      connections.filter((each) => !isAllowed(policies, each)),
      [],
    );

    for (const { status } of await db.members.pods()) {
      assert.ok(await outsiderReaches(status.podIP, 2379), 'the client port is closed');
      assert.ok(!(await outsiderReaches(status.podIP, 2380)), 'the peer port is open to any pod');
    }
  },
);

/** The API server then serves one request of these accounts at a time, and rejects the rest. */
async function throttle(namespace: string, accounts: readonly string[]): Promise<void> {
  const common = { apiVersion: 'flowcontrol.apiserver.k8s.io/v1', metadata: { name: namespace } };
  const limited = {
    nominalConcurrencyShares: 0,
    borrowingLimitPercent: 0,
    limitResponse: { type: 'Reject' },
  };
  const subjects = accounts.map((name) => ({
    kind: 'ServiceAccount',
    serviceAccount: { name, namespace },
  }));
  const rules = [
    {
      subjects,
      resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }],
    },
  ];
  await cluster.apply(
    { ...common, kind: 'PriorityLevelConfiguration', spec: { type: 'Limited', limited } },
    {
      ...common,
      kind: 'FlowSchema',
      spec: { matchingPrecedence: 100, priorityLevelConfiguration: common.metadata, rules },
    },
  );
  await cluster.wait('condition=Dangling=False', `flowschema/${namespace}`);
}

// The tenant's account occupies the API server, so another user takes the backup.
scenario(
  'back up while the API server responds with 429',
  { all: ['helm'], needsAdministrator: true },
  async (db) => {
    const { namespace } = db.namespace;
    const metric = async (name: string) => {
      const line = new RegExp(
        `^apiserver_flowcontrol_${name}\\{flow_schema="${namespace}".* (\\d+)$`,
        'm',
      );
      return Number(line.exec(await cluster.run('get', '--raw', '/metrics'))?.[1]);
    };
    await db.install({ members: 1, backup: { enabled: true } });
    await throttle(namespace, ['tenant', 'binnacle-backup']);
    // A request whose body never ends holds the only seat.
    const tenant = `--as=system:serviceaccount:${namespace}:tenant`;
    const holder = cluster.background(
      'create',
      tenant,
      '--raw',
      `/api/v1/namespaces/${namespace}/configmaps`,
      '-f',
      '-',
    );
    holder.write('{');
    await until(
      'the seat to be taken',
      async () => (await metric('current_executing_requests')) > 0,
    );
    const retried = until(
      'a rejected retry',
      async () => (await metric('rejected_requests_total')) >= 2,
      60_000,
    );
    await Promise.all([backUp(db), retried.finally(() => holder.stop())]);
  },
);
