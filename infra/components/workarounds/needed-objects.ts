// Pulumi does not detect a deadlock between outputs and pods. Outputs such as `endpoint` wait for
// the members, so a program that puts them in an object that the members need would wait forever.
// The outputs therefore stop waiting if such an object does not appear.
import { setTimeout as sleep } from 'node:timers/promises';
import * as pulumi from '@pulumi/pulumi';
import { kitClientsOf } from '../../../node/src/operations/cluster-config/clients.ts';
import type { ClusterSetup } from '../../objects/index.ts';
import { hasBootstrapPod } from '../../../node/src/operations/cluster-config/kit-file.ts';
import { namesOf } from '../../objects/names.ts';
import { bootstrapDeployment } from '../../objects/recovery.ts';
import { memberTemplate } from '../../objects/stateful-set.ts';
import { withKubectl } from './connection.ts';
import { knownValue } from './known-value.ts';
import type { Settings } from '../settings/index.ts';

/** Time for the program to create the objects that do not depend on the outputs. */
const CREATION_MS = 20_000;
/** Without kubectl, the only sign of a missing object is that the members do not start. */
const STARTUP_MS = 180_000;
const MOCKED_MS = 1_000;

interface Needed {
  readonly kind: string;
  readonly name: string;
  readonly keys: readonly string[];
}

/** The fields of all the ways in which a pod refers to a ConfigMap or Secret. */
interface Reference {
  readonly name?: string;
  readonly secretName?: string;
  readonly optional?: boolean;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[];
}

/**
 * Resolves to true when the members are ready, or to false if they wait for the program.
 * @param account the cluster's first resource
 * @param service is created when the members are ready
 */
export function canAwaitMembers(
  settings: Settings,
  account: pulumi.Resource,
  service: pulumi.Resource,
): Promise<boolean> {
  const ready = knownValue(service.urn).then(() => true);
  const isMocked = pulumi.runtime.getEngine() === undefined;
  // A timer must not delay the program's exit, but with mocks nothing else keeps it running.
  const isReadyIn = (ms: number) =>
    Promise.race([ready, sleep(isMocked ? MOCKED_MS : ms, false, { ref: isMocked })]);

  async function check(): Promise<boolean> {
    const known = pulumi.all([settings.derive(neededObjects), settings.namespace, account.urn]);
    const [needed = [], namespace = ''] = (await knownValue(known)) ?? [];
    if (needed.length === 0 || pulumi.runtime.isDryRun() || (await isReadyIn(CREATION_MS)))
      return ready;
    const missing = await missingOf(needed, account, namespace).catch(() => undefined);
    if (missing === undefined ? await isReadyIn(STARTUP_MS) : missing.length === 0) return ready;
    const names = new Set((missing ?? needed).map(({ kind, name }) => `${kind} ${name}`));
    await pulumi.log.warn(
      `The members need ${[...names].join(' and ')}, which ${missing ? 'the program has not created or updated yet' : 'kubectl cannot look up'}, so resources that use their endpoint do not wait for them.`,
    );
    return false;
  }
  return Promise.race([ready, check()]);
}

function neededObjects(setup: ClusterSetup): Needed[] {
  const { config, policy, ca, serverTls, peerTls, clientTls, login } = namesOf(setup);
  const ofClients = kitClientsOf(setup.config).map(({ secret }) => secret.name);
  const own = [config, policy, ca, serverTls, peerTls, clientTls, login, ...ofClients];
  const pods = [memberTemplate(setup), hasBootstrapPod(setup.config) && bootstrapDeployment(setup)];
  return referencesIn(pods).filter(({ name }) => !own.includes(name));
}

function referencesIn(value: unknown, field = ''): Needed[] {
  if (typeof value !== 'object' || value === null) return [];
  if (!/^(configMap|secret)(Ref|KeyRef)?$/.test(field))
    return Object.entries(value).flatMap(([key, inner]) => referencesIn(inner, key));
  const { secretName, name = secretName, optional, key, items }: Reference = value;
  const kind = field.startsWith('secret') ? 'Secret' : 'ConfigMap';
  const keys = key === undefined ? (items ?? []).map((item) => item.key) : [key];
  return name === undefined || optional === true ? [] : [{ kind, name, keys }];
}

const missingOf = (needed: readonly Needed[], account: pulumi.Resource, namespace: string) =>
  withKubectl(account, namespace, async (kubectl) => {
    const missing: Needed[] = [];
    for (const each of needed) {
      const live = await kubectl.get<{ data?: object; binaryData?: object }>(each.kind, each.name);
      const data = { ...live?.data, ...live?.binaryData };
      if (live === undefined || each.keys.some((key) => !(key in data))) missing.push(each);
    }
    return missing;
  });
