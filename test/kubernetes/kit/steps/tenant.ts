// A team that has Kubernetes' `admin` role in one namespace, where a policy requires a label.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { scratchDirectory } from '../../../support/paths.ts';
import type { Config, Installation } from '../installation.ts';
import type { Kubectl } from '../kubectl.ts';
import type { Step } from '../step.ts';
import { backUp } from './backup.ts';
import { untilApplied, withGoClient } from './converge.ts';
import { caRotation } from './rotate.ts';

type Installer = (kubectl: Kubectl, directory: string) => Installation;

const LABELS = { team: 'shop' };
const CONFIG: Config = {
  // The claim template is immutable, so it has the label from the start.
  storage: { labels: LABELS },
  backup: { enabled: true },
  clients: { web: { permissions: [{ prefix: '/web/' }] } },
};

/** Every program that `work` starts has only the tenant's credentials. */
async function asTenant(kubectl: Kubectl, work: () => Promise<void>): Promise<void> {
  const view = await kubectl.run('config', 'view', '--flatten', '--minify', '-o=json');
  const config = JSON.parse(view) as { users: [{ user: object }] }; // kubectl's own output
  config.users[0].user = { token: await kubectl.run('create', 'token', 'tenant') };
  const [own, file] = [process.env['KUBECONFIG'], join(scratchDirectory('tenant'), 'kubeconfig')];
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  process.env['KUBECONFIG'] = file;
  try {
    assert.match((await kubectl.try(['get', 'nodes'])).stderr, /Forbidden/);
    await work();
  } finally {
    process.env['KUBECONFIG'] = own;
  }
}

async function addTenant(kubectl: Kubectl): Promise<void> {
  const subject = `--serviceaccount=${kubectl.namespace}:tenant`;
  await kubectl.run('create', 'serviceaccount', 'tenant');
  await kubectl.run('create', 'rolebinding', 'tenant', '--clusterrole=admin', subject);
}

async function requireLabel(kubectl: Kubectl): Promise<void> {
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const metadata = { name: 'team-label' };
  const writesOf = (...resources: string[]) => [
    {
      apiGroups: ['*'],
      apiVersions: ['*'],
      operations: ['CREATE', 'UPDATE'],
      resources,
      scope: 'Namespaced',
    },
  ];
  const matchConstraints = {
    namespaceSelector: { matchLabels: LABELS },
    // Helm's own Secrets are not part of the chart.
    objectSelector: { matchExpressions: [{ key: 'owner', operator: 'NotIn', values: ['helm'] }] },
    resourceRules: writesOf('*'),
    excludeResourceRules: writesOf('events'),
  };
  // Pulumi's provider sends an empty patch before each update, also the one that adds the label.
  const expression = `object.metadata.?labels.?team.hasValue() || object == oldObject ||
    has(object.metadata.deletionTimestamp)`;
  const message = 'the label team is required';
  const policy = { matchConstraints, validations: [{ expression, message }] };
  const binding = { policyName: metadata.name, validationActions: ['Deny'] };
  await kubectl.apply(
    { apiVersion, kind: 'ValidatingAdmissionPolicy', metadata, spec: policy },
    { apiVersion, kind: 'ValidatingAdmissionPolicyBinding', metadata, spec: binding },
  );
  // Every pod mounts it, and Kubernetes creates it without the label.
  await kubectl.run('wait', '--for=create', 'configmap/kube-root-ca.crt');
  await kubectl.run('label', 'namespace', kubectl.namespace, `team=${LABELS.team}`);
  const unlabeled = ['create', 'configmap', 'x', '--dry-run=server'];
  const isEnforced = async () =>
    (await kubectl.try(unlabeled)).stderr.includes(message) || undefined;
  await eventually('the admission policy', isEnforced, 60_000);
}

const byTenant =
  (installer: Installer): Installer =>
  (kubectl, directory) => {
    const installation = installer(kubectl, directory);
    return {
      ...installation,
      apply: (config) => asTenant(kubectl, () => installation.apply(config)),
    };
  };

const tenantStep = (step: Omit<Step, 'group'>): Step => ({
  ...step,
  title: `as a tenant: ${step.title}`,
  group: 'tenant',
  run: (kit) => asTenant(kit.kubectl, () => withGoClient(kit, () => step.run(kit))),
});

const change = (title: string, config: Config): Step =>
  tenantStep({ title, run: (kit) => kit.deploy(config).then(() => untilApplied(kit)) });

const backup = tenantStep({
  title: 'backup',
  withoutFailures: true,
  run: async (kit) => void (await backUp(kit)),
});

/** 0.5.0 does not label what it creates at run time, so the policy starts with the upgrade. */
export function upgradedByTenant(released: Installer, tags: { from: string; to: string }) {
  const upgrade = change('upgrade from 0.5.0', { image: { tag: tags.to }, commonLabels: LABELS });
  const steps: Step[] = [
    { ...upgrade, run: (kit) => requireLabel(kit.kubectl).then(() => upgrade.run(kit)) },
    change('scale to 5', { members: 5 }),
    change('scale to 3', { members: 3 }),
    tenantStep(caRotation),
    backup,
  ];
  const config = { ...CONFIG, image: { tag: tags.from } };
  return { steps, config, prepare: addTenant, install: byTenant(released) };
}

export const installedByTenant = (current: Installer) => ({
  steps: [backup, change('a new volume', { storage: { generation: 2 } })],
  config: { ...CONFIG, members: 1, commonLabels: LABELS },
  prepare: (kubectl: Kubectl) => addTenant(kubectl).then(() => requireLabel(kubectl)),
  install: byTenant(current),
});
