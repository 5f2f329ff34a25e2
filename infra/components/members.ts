// The members' StatefulSet, with what its pods need and what waits for them.
import k8s from '@pulumi/kubernetes';
import type * as pulumi from '@pulumi/pulumi';
import { memberAccess } from '../objects/access.ts';
import { hasBootstrap } from '../../node/src/operations/cluster-config/kit-file.ts';
import { egressPolicy, hasEgressPolicies, networkPolicy } from '../objects/network-policy.ts';
import { bootstrappedStatefulSet } from '../objects/recovery.ts';
import { rolloutGate } from '../objects/rollout-gate.ts';
import { statefulSet } from '../objects/stateful-set.ts';
import { declareRole } from './access.ts';
import { declareClientServices, declarePeerDiscovery } from './discovery.ts';
import { declareDisruptionBudget } from './disruption-budget.ts';
import { sameVolumes, warnOfClass } from './workarounds/existing.ts';
import { DELETE_FIRST, DISPOSABLE, TEMPORARY } from './workarounds/provider-options.ts';
import { AWAIT_RESULT, awaitMembers, rolledOut } from './workarounds/rollout-result.ts';
import type { Settings } from './settings/index.ts';

/** @returns the client Service, which is created when the members are ready */
export function declareMembers(
  name: string,
  settings: Settings,
  checked: pulumi.CustomResourceOptions,
  configMap: k8s.core.v1.ConfigMap,
): k8s.core.v1.Service {
  const { config, derive, from } = settings;
  const opts = { ...checked, ...DELETE_FIRST };
  const needed = [configMap, ...declarePrerequisites(name, settings, opts)];
  const moving = config.storage.generation > 1 && MOVING;
  const members = new k8s.apps.v1.StatefulSet(
    `${name}-stateful-set`,
    from(hasBootstrap(config) ? bootstrappedStatefulSet : statefulSet, awaitMembers),
    { ...opts, dependsOn: needed, ...MEMBERS, ...moving },
  );
  const claim = members.spec.apply((spec) => spec?.volumeClaimTemplates?.[0]?.spec);
  // After a replacement the template is outdated, and only the job knows the volumes' class.
  if (config.storage.generation === 1)
    warnOfClass(
      members,
      'storage.class',
      derive((setup) => setup.config.storage.class),
      claim,
    );

  const gate = new k8s.apps.v1.Deployment(
    `${name}-deployment-rollout`,
    from(rolloutGate, AWAIT_RESULT),
    { ...opts, dependsOn: [sameVolumes(members, settings)], ...GATE, ...moving },
  );
  // The gate is replaced with each template, so the Services wait for it without depending on it.
  const updated = rolledOut(gate, config.name).then(() => members);
  return declareClientServices(name, settings, { ...opts, dependsOn: [updated] });
}

function declarePrerequisites(
  name: string,
  settings: Settings,
  opts: pulumi.CustomResourceOptions,
): pulumi.Resource[] {
  const { config, from } = settings;
  const optional = { ...opts, ...DISPOSABLE };
  const needed: pulumi.Resource[] = [
    ...declareRole(name, '', from, memberAccess, opts),
    declarePeerDiscovery(name, settings, opts),
  ];
  if (config.networkPolicy.enabled)
    needed.push(
      new k8s.networking.v1.NetworkPolicy(`${name}-network-policy`, from(networkPolicy), optional),
    );
  if (hasEgressPolicies(config))
    needed.push(
      new k8s.networking.v1.NetworkPolicy(
        `${name}-network-policy-egress`,
        from(egressPolicy),
        optional,
      ),
    );
  if (config.disruptionBudget.enabled)
    needed.push(declareDisruptionBudget(name, settings, optional));
  return needed;
}

/** Members that move to other nodes are updated only as fast as the database is copied. */
const MOVING = { customTimeouts: { create: '3h', update: '3h' } };

const MEMBERS = {
  // The field is immutable, so the provider would replace the StatefulSet and stop every member.
  // The reconciler expands and replaces volumes instead.
  ignoreChanges: ['spec.volumeClaimTemplates'],
  // A new member copies the database before it is available.
  customTimeouts: { create: '20m', update: '40m' },
};

/** A rolling update waits for each member to catch up before the next. */
const GATE = { customTimeouts: { create: '40m', update: '40m' }, ...DELETE_FIRST, ...TEMPORARY };
