// A name change must not replace the cluster, and a briefly overloaded API server must not fail a
// backup.
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { RELEASE } from '../kit.ts';
import type { Kubectl } from '../kubectl.ts';
import type { Step } from '../step.ts';
import { plugin } from './backup.ts';

const otherName: Step = {
  title: 'another name, which is refused',
  group: 'refusal',
  withoutFailures: true,
  async run(kit) {
    const before = await kit.incarnations();
    await assert.rejects(
      kit.installation.apply({ ...kit.config, name: 'other' }),
      new RegExp(`(rename the cluster from|manages cluster) ${RELEASE}`),
    );
    assert.deepEqual(await kit.incarnations(), before, 'the members stay');
    assert.equal(await kit.kubectl.get('statefulset', 'other'), undefined);
  },
};

const FLOW = 'flowcontrol.apiserver.k8s.io/v1';
const JAIL = 'kit-test-jail';
/** The API server ends a request after 60 s, which would free the seat. */
const HOLD_MS = 55_000;

/**
 * A priority level for these accounts that serves one request at a time and rejects the rest with
 * 429.
 */
function jailFor(namespace: string, accounts: readonly string[]): unknown[] {
  const all = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] };
  const limited = { nominalConcurrencyShares: 0, borrowingLimitPercent: 0 };
  const subjects = accounts.map((name) => ({
    kind: 'ServiceAccount',
    serviceAccount: { name, namespace },
  }));
  return [
    {
      apiVersion: FLOW,
      kind: 'PriorityLevelConfiguration',
      metadata: { name: JAIL },
      spec: { type: 'Limited', limited: { ...limited, limitResponse: { type: 'Reject' } } },
    },
    {
      apiVersion: FLOW,
      kind: 'FlowSchema',
      metadata: { name: JAIL },
      spec: {
        matchingPrecedence: 100,
        priorityLevelConfiguration: { name: JAIL },
        rules: [{ subjects, resourceRules: [all] }],
      },
    },
  ];
}

function configMapWriter(namespace: string): unknown[] {
  const metadata = { name: JAIL, namespace };
  const rbac = 'rbac.authorization.k8s.io';
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'Role',
      metadata,
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['create'] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: rbac, kind: 'Role', name: JAIL },
      subjects: [{ kind: 'ServiceAccount', name: JAIL, namespace }],
    },
  ];
}

/** Starts a request whose body never arrives. It holds a seat until the process is killed. */
function holdSeat(namespace: string): ChildProcess {
  const account = `--as=system:serviceaccount:${namespace}:${JAIL}`;
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  const child = spawn('kubectl', ['create', account, '--raw', path, '-f', '-'], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  child.stdin.write('{');
  return child;
}

/** The value of one of the priority level's flow control metrics, if it is above zero. */
async function flowMetric(kubectl: Kubectl, name: string): Promise<number | undefined> {
  const metrics = await kubectl.run('get', '--raw', '/metrics');
  const prefix = `apiserver_flowcontrol_${name}{flow_schema="${JAIL}"`;
  const line = metrics.split('\n').find((each) => each.startsWith(prefix));
  return Number(line?.split(' ').at(-1)) || undefined;
}

const busyApiServer: Step = {
  title: 'a backup while the API server rejects its requests (429)',
  group: 'refusal',
  withoutFailures: true,
  async run(kit) {
    const { kubectl, namespace } = kit;
    await kit.configure({ backup: { enabled: true, destination: { kind: 'volume' } } });
    const rejected = () => flowMetric(kubectl, 'rejected_requests_total');
    let holder: ChildProcess | undefined;
    try {
      await kubectl.apply(
        ...configMapWriter(namespace),
        ...jailFor(namespace, [JAIL, `${RELEASE}-backup`]),
      );
      await kubectl.run('wait', `flowschema/${JAIL}`, '--for=condition=Dangling=False');
      holder = holdSeat(namespace);
      await eventually('the seat to be taken', () =>
        flowMetric(kubectl, 'current_executing_requests'),
      );
      const before = (await rejected()) ?? 0;
      const release = async (): Promise<void> => {
        const isRetried = async () => ((await rejected()) ?? 0) >= before + 2 || undefined;
        await eventually('a rejected request and its retry', isRetried, HOLD_MS);
        holder?.kill();
      };
      await Promise.all([plugin(kit, 'backup'), release()]);
    } finally {
      holder?.kill();
      await kubectl.run(
        'delete',
        'flowschema,prioritylevelconfiguration',
        JAIL,
        '--ignore-not-found',
      );
    }
  },
};

export const refusals: readonly Step[] = [otherName, busyApiServer];
